//! The commands of a product import.
//!
//! A new product's id is fixed by the file, and an update is computed from the product's current state.
//! So creating and updating are both idempotent, even if several people upload the same file.

use firstcome_api_types::import::ImportedLine;
use firstcome_domain::command::{
    ProductCreate, ProductSetStatus, VariantCreate, VariantCreateExtra,
};
use firstcome_domain::id::ProductId;
use firstcome_domain::product::Product;
use firstcome_domain::product::command::PriceScope;
use firstcome_domain::{Action, Revision, View as _};

use super::super::step::{self, Effect, Step};
use super::changes;
use super::entry::Entry;
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::series::{self, key_of};

/// Maximum number of attempts for a change that conflicts with concurrent ones.
const ATTEMPTS_MAX: usize = 5;

/// One step of a product import: a command for one product, and its line in the import report.
pub(super) struct Work {
    pub(super) summary: ImportedLine,
    pub(super) task: Task,
}

pub(super) enum Task {
    /// Creates a product. Also holds the log index at which the file was validated, which goes into the
    /// command's idempotency key.
    Create(Box<Action>, Revision),
    Update(ProductId, Box<Entry>, Option<PriceScope>),
    SetStatus {
        id: ProductId,
        discontinued: bool,
    },
}

impl Step for Work {
    fn summary(&self) -> &ImportedLine {
        &self.summary
    }

    async fn take(&self, call: &Call) -> Result<Effect, Problem> {
        match &self.task {
            Task::Create(action, revision) => decide(call, action, *revision).await,
            Task::Update(id, entry, scope) => {
                let update = |product: &Product| {
                    let mut changes = changes::of(entry, product);
                    changes.update.extra.price_scope = *scope;
                    if changes.columns.is_empty() {
                        None
                    } else {
                        Some(Action::ProductUpdate(changes.update))
                    }
                };
                change(call, *id, update).await
            }
            &Task::SetStatus { id, discontinued } => {
                let set = |product: &Product| {
                    let command =
                        ProductSetStatus { id, if_version: product.row.version, discontinued };
                    if product.discontinued == discontinued {
                        None
                    } else {
                        Some(Action::ProductSetStatus(command))
                    }
                };
                change(call, id, set).await
            }
        }
    }
}

/// Reads a product and proposes the action that `make` builds for it, retrying on a version
/// conflict. `make` returns `None` if nothing needs to change.
async fn change(
    call: &Call,
    id: ProductId,
    make: impl Fn(&Product) -> Option<Action>,
) -> Result<Effect, Problem> {
    let outdated = Effect::Refused(Code::VersionMismatch);
    for _ in 0..ATTEMPTS_MAX {
        let read =
            series::with_retries(|| call.read_current(move |rows| rows.get::<Product>(id))).await?;
        let Some(product) = read.value else { return Ok(Effect::Refused(Code::NotFound)) };
        let Some(action) = make(&product) else { return Ok(Effect::Needless) };
        let effect = decide(call, &action, read.revision).await?;
        if effect != outdated {
            return Ok(effect);
        }
    }
    Ok(outdated)
}

/// Proposes an import action to the cluster, under an idempotency key derived from the action and the
/// log index `revision`. Without the index, a later import would reuse the key, and get the stored
/// refusal of an earlier attempt instead of trying again.
async fn decide(call: &Call, action: &Action, revision: Revision) -> Result<Effect, Problem> {
    let key = key_of(&[revision.to_string(), format!("{action:?}")]);
    step::decide(call, key, action).await
}

/// Builds the command that creates a product with this initial stock.
pub(super) fn create(product: Product, stock: u64) -> Action {
    let Product { id, name, description, image_url, no_shipping, price, waitlist, extra, .. } =
        product;
    Action::ProductCreate(ProductCreate {
        id,
        name,
        description,
        image_url,
        no_shipping,
        price,
        stock,
        waitlist,
        extra,
    })
}

/// Builds the command that creates a variant from an imported line. If the line's price equals the
/// parent product's, the variant inherits the price.
pub(super) fn create_variant(id: ProductId, entry: &Entry, parent: &Product) -> Action {
    Action::VariantCreate(VariantCreate {
        id,
        parent: parent.id,
        options: entry.options.clone(),
        sku: entry.sku.clone(),
        price: entry.price.filter(|price| *price != parent.price),
        stock: entry.stock.unwrap_or_default(),
        extra: VariantCreateExtra::default(),
    })
}
