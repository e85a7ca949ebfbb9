//! Plans the commands that import one product. Also checks in advance for errors that would get those
//! commands refused, so that a dry run reports them.

use std::collections::BTreeMap;
use std::sync::Arc;

use firstcome_api_types::import::ImportedLine;
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::variant::full_name;
use firstcome_domain::id::ProductId;
use firstcome_domain::kernel::feature::Feature;
use firstcome_domain::product::command::PriceScope;
use firstcome_domain::product::pricing;
use firstcome_domain::product::{Product, inheriting};
use firstcome_domain::value::Money;
use firstcome_domain::{Action, Millis, View as _};
use firstcome_storage::query::ReadView;

use super::super::report::{CREATE, Note, Report, UPDATE};
use super::changes;
use super::entry::Entry;
use super::matching::{available, owner_of};
use super::work::{self, Task, Work};
use crate::request::fields::Fields;
use crate::request::sheet;

/// What the file's new prices apply to, if staff have said so, and when the file is checked.
#[derive(Clone, Copy)]
pub(super) struct Repricing {
    pub(super) scope: Option<PriceScope>,
    pub(super) now: Millis,
}

pub(super) struct Planner<'a> {
    pub(super) rows: &'a ReadView,
    repricing: Repricing,
    /// Whether the file has prices for the variants of the current product.
    pub(super) has_variant_prices: bool,
    pub(super) fields: &'a mut Fields,
    pub(super) report: &'a mut Report,
    /// Maps each product id to the line of the file that uses it, to detect duplicates. The next field
    /// does the same for SKUs.
    ids: BTreeMap<ProductId, usize>,
    skus: BTreeMap<String, usize>,
    /// The parent products that the file changes, in their state after the import.
    planned: BTreeMap<ProductId, Arc<Product>>,
    /// The commands planned so far for the current product and its variants.
    steps: Vec<Work>,
}

impl<'a> Planner<'a> {
    pub(super) fn new(
        rows: &'a ReadView,
        repricing: Repricing,
        fields: &'a mut Fields,
        report: &'a mut Report,
    ) -> Self {
        let ids = BTreeMap::new();
        let skus = BTreeMap::new();
        let planned = BTreeMap::new();
        Self {
            rows,
            repricing,
            has_variant_prices: false,
            fields,
            report,
            ids,
            skus,
            planned,
            steps: Vec::new(),
        }
    }

    /// Removes and returns the commands planned since the last call.
    pub(super) fn take_steps(&mut self) -> Vec<Work> {
        std::mem::take(&mut self.steps)
    }

    /// Validates an imported line, plans the command that creates its product, and returns the product
    /// as it will be after the import. Records errors for invalid fields, and returns `None` if the name
    /// or price is missing or an earlier line has the same id. `is_parent` means that the product has
    /// variants, which hold its stock.
    pub(super) fn create(
        &mut self,
        id: ProductId,
        entry: &Entry,
        is_parent: bool,
    ) -> Option<Arc<Product>> {
        let is_known = entry.id.is_some() || entry.sku.is_some();
        let why = if is_known { ": no product has this ID or SKU, so it is a new one" } else { "" };
        let lacks_stock = !is_parent
            && entry.stock.is_none()
            && !entry.is_stock_unknown
            && entry.stock_fault.is_none();
        for (column, is_missing) in [
            ("name", entry.name.is_none()),
            ("price", entry.price.is_none()),
            ("stock", lacks_stock),
        ] {
            if !is_missing {
                continue;
            }
            let has_column =
                self.report.file.columns.iter().any(|it| it.field.as_deref() == Some(column));
            let hint = if has_column { "" } else { sheet::MAPPING_HINT };
            let detail = format!("must not be empty{why}{hint}");
            self.fields.wrong(entry.pointer(column), "required", &detail);
        }
        if is_parent && entry.stock.is_some_and(|units| units > 0) {
            let detail = "must be 0 or empty: the units of a product with variants are theirs";
            self.fields.wrong(entry.pointer("stock"), "has_stock", detail);
        }
        let detail = "a variant needs the name of its product, or a parent_id";
        self.fields.check(
            entry.options.is_empty(),
            &entry.pointer("options"),
            "needs_parent",
            detail,
        );
        let (Some(price), Some(_)) = (entry.price, &entry.name) else {
            self.require_stock(entry, is_parent);
            return None;
        };
        self.claim(id, entry)?;
        if entry.is_stock_unknown && !is_parent {
            self.report.note(entry.line, Note::StockUnknown);
        }
        let product = changes::applied(entry, &changes::plain(id, price));
        let action = work::create(product.clone(), entry.stock.unwrap_or_default());
        self.insert(entry, &product, action, is_parent);
        Some(Arc::new(Product { discontinued: entry.discontinued == Some(true), ..product }))
    }

    /// Records an error if the stock cell of a new product cannot be read. Skips a product with
    /// variants, because it has no stock of its own.
    fn require_stock(&mut self, entry: &Entry, is_parent: bool) {
        if !is_parent {
            entry.require_stock(self.fields);
        }
    }

    /// Adds `action`, which creates a product or variant, to the plan. If the entry is
    /// discontinued, also plans that status change.
    pub(super) fn insert(
        &mut self,
        entry: &Entry,
        product: &Product,
        action: Action,
        is_parent: bool,
    ) {
        self.require_stock(entry, is_parent);
        let revision = self.rows.applied().revision.unwrap_or_default();
        let stock = if is_parent { None } else { Some(entry.stock.unwrap_or_default()) };
        let summary =
            ImportedLine { action: CREATE.into(), stock, ..self.summary(entry, product, &[]) };
        let task = Task::Create(Box::new(action), revision);
        self.steps.push(Work { summary, task });
        if entry.discontinued == Some(true) && !product.discontinued {
            self.set_status(entry, product, true);
        }
    }

    fn set_status(&mut self, entry: &Entry, product: &Product, discontinued: bool) {
        let summary = self.summary(entry, product, &["status"]);
        let task = Task::SetStatus { id: product.id, discontinued };
        self.steps.push(Work { summary, task });
    }

    /// Plans the commands that update the `stored` product or variant from an imported line, and returns
    /// the product as it will be after the import. Stock is never changed. With `keeps_edits`, a product
    /// that has changed since its creation is left alone. Returns `None`, and records an error, if an
    /// earlier line imports the same product.
    pub(super) fn update(
        &mut self,
        entry: &Entry,
        stored: &Arc<Product>,
        keeps_edits: bool,
    ) -> Option<Arc<Product>> {
        self.claim(stored.id, entry)?;
        let product = self.as_planned(stored);
        let parent = product.extra.parent.and_then(|id| self.rows.get::<Product>(id));
        let is_withdrawn = parent.is_some_and(|parent| self.as_planned(&parent).discontinued);
        let status = entry.discontinued.filter(|it| *it != product.discontinued && !is_withdrawn);
        let changes = changes::of(entry, &product);
        let is_changed = !changes.columns.is_empty() || status.is_some();
        // Do not overwrite edits made since the product was created. An unedited product is still
        // updated, because an earlier import may have been interrupted before it set the product's
        // status.
        if keeps_edits && product.row.version > 1 {
            if is_changed {
                self.report.note(entry.line, Note::EditedSince);
            }
            return Some(product);
        }
        self.check_update(entry, &product);
        let stock = available(self.rows, product.id);
        let has_other_stock =
            entry.stock_fault.is_some() || entry.stock.is_some_and(|units| units != stock);
        for (note, applies) in [
            (Note::StockIgnored, !keeps_edits && has_other_stock),
            (Note::EmptyCell, changes::leaves_a_value_out(entry, &product)),
            (Note::Inherited, changes.differs_from_parent),
        ] {
            if applies {
                self.report.note(entry.line, note);
            }
        }
        if !is_changed {
            return Some(product);
        }
        let mut after = changes::applied(entry, &product);
        after.discontinued = status.unwrap_or(product.discontinued);
        if !changes.columns.is_empty() {
            let summary = self.summary(entry, &after, &changes.columns);
            let scope = changes.update.price.and_then(|it| self.price_scope(entry, &product, it));
            let task = Task::Update(product.id, Box::new(entry.clone()), scope);
            self.steps.push(Work { summary, task });
        }
        if let Some(discontinued) = status {
            self.set_status(entry, &after, discontinued);
        }
        let after = Arc::new(after);
        if after.is_parent() {
            self.planned.insert(after.id, after.clone());
        }
        Some(after)
    }

    /// Returns what the new `price` of `product` applies to, and records an error if staff must say so.
    fn price_scope(
        &mut self,
        entry: &Entry,
        product: &Product,
        price: Money,
    ) -> Option<PriceScope> {
        let Repricing { scope, now } = self.repricing;
        // Variants get the prices of their own lines, and are checked there.
        let leaves_variants = product.is_parent() && self.has_variant_prices;
        if let Some(code) = pricing::doubt(self.rows, product, price, now)
            && scope.is_none()
            && !leaves_variants
        {
            let detail = "would not reach all buyers, because variants or a sale keep their own price; \
                say what it applies to (--price-applies-to or price_applies_to: product, variants, sales, all)";
            self.fields.wrong(entry.pointer("price"), code, detail);
        }
        let scope = scope.unwrap_or(PriceScope { variants: false, sales: false });
        let scope = PriceScope { variants: scope.variants && !leaves_variants, ..scope };
        self.rows.level().has(Feature::PriceScopes).then_some(scope)
    }

    fn check_update(&mut self, entry: &Entry, product: &Product) {
        self.check_currency(entry, product);
        let is_alone = product.extra.parent.is_none() && !entry.options.is_empty();
        let detail = format!("{} is not a variant, so it has no options", product.id);
        self.fields.check(!is_alone, &entry.pointer("options"), "needs_parent", &detail);
    }

    pub(super) fn check_currency(&mut self, entry: &Entry, product: &Product) {
        let currency = product.price.currency;
        if entry.price.is_some_and(|price| price.currency != currency) {
            let detail = format!("must be in {}, the currency of this product", currency.as_str());
            self.fields.wrong(entry.pointer("price"), "currency_fixed", &detail);
        }
    }

    /// Returns `product` as it will be once the updates planned so far have run. Only updates of parent
    /// products count: a parent gets its own changes, and a variant gets the fields that it inherits
    /// from an updated parent. Any other product is returned unchanged.
    pub(super) fn as_planned(&self, product: &Arc<Product>) -> Arc<Product> {
        let parent = product.extra.parent.and_then(|id| self.planned.get(&id));
        match parent {
            Some(parent) => Arc::new(inheriting(product, parent)),
            None => self.planned.get(&product.id).unwrap_or(product).clone(),
        }
    }

    /// Records that `entry` imports product `id`. Reports an error if an earlier line has the same
    /// product or SKU, or if the SKU belongs to another stored product. Returns `None` if an earlier
    /// line imports the same product.
    pub(super) fn claim(&mut self, id: ProductId, entry: &Entry) -> Option<()> {
        if let Some(first) = self.ids.get(&id) {
            let detail = format!("is the same product as in line {first}");
            self.fields.wrong(sheet::pointer(entry.line), "duplicate", &detail);
            return None;
        }
        self.ids.insert(id, entry.line);
        let Some(sku) = &entry.sku else { return Some(()) };
        if let Some(first) = self.skus.insert(sku.clone(), entry.line) {
            let detail = format!("line {first} has the same SKU");
            self.fields.wrong(entry.pointer("sku"), "duplicate", &detail);
        } else if let Some(owner) = owner_of(self.rows, sku).filter(|owner| *owner != id) {
            let detail = format!("is the SKU of another product, {owner}");
            self.fields.wrong(entry.pointer("sku"), "sku_taken", &detail);
        }
        Some(())
    }

    /// Builds the import report's line for `entry`. `product` is the product after the update.
    fn summary(&self, entry: &Entry, product: &Product, changed: &[&'static str]) -> ImportedLine {
        let visibility = match &product.extra {
            _ if product.discontinued || entry.discontinued == Some(true) => "discontinued",
            extra if extra.is_draft => "draft",
            extra if extra.is_sale_only => "sale_only",
            _ => "listed",
        };
        let price = entry.price.unwrap_or(product.price);
        let stock = || available(self.rows, product.id);
        ImportedLine {
            line: entry.line,
            action: UPDATE.into(),
            id: product.id.to_string(),
            name: full_name(&product.name, &product.extra.options),
            changed: changed.iter().copied().map(Into::into).collect(),
            price: Some(MoneyBody::of(price.amount, price.currency)),
            stock: (!product.is_parent()).then(stock),
            visibility: Some(visibility.into()),
        }
    }
}
