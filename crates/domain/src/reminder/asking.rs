//! Records and cancels buyers' requests to be told of a product's next sale.

use std::sync::Arc;

use super::command::{NextDropAsk, NextDropCancel};
use super::request::{NextDropList, NextDropRequest, whole_product};
use crate::draft::Draft;
use crate::kernel::actor::Actor;
use crate::kernel::feature::Feature;
use crate::kernel::id::{ProductId, UserId};
use crate::kernel::row::Row as _;
use crate::kernel::version::Level;
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::{Needs, user};
use crate::product::row::Product;
use crate::rule::Rule;
use crate::view::{RowSource, View as _};

impl NextDropRequest {
    /// Returns all of a buyer's requests to be told of a product's next sale.
    pub fn of_buyer(view: &dyn RowSource, customer: UserId) -> Vec<Arc<Self>> {
        let mut requests = view.rows::<Self>((customer, ProductId::new(0)), Self::PER_BUYER_MAX);
        requests.retain(|request| request.customer == customer);
        requests
    }
}

/// Records a buyer's request to be told of a product's next sale. A repeated request keeps its position
/// in the list, and switches to the newly chosen variant.
impl Rule for NextDropAsk {
    const SINCE: Level = Feature::NextDropRequests.level();

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let customer = user(actor)?;
        let named = draft.get::<Product>(self.product).filter(|it| !it.extra.is_draft);
        let named = named.ok_or(Refusal::NotFound(Kind::Product))?;
        if named.discontinued {
            return Err(Refusal::ProductDiscontinued { product: named.id });
        }
        let product = whole_product(&named);
        let variant = named.extra.parent.map(|_| named.id);
        if let Some(earlier) = draft.get::<NextDropRequest>((customer, product)) {
            let request = NextDropRequest { variant: variant.or(earlier.variant), ..*earlier };
            draft.put(request);
            return Ok(Done::NextDropRequest(request));
        }

        // At the limit, delete the buyer's oldest request, so that a new one is never refused.
        let others = NextDropRequest::of_buyer(draft.base(), customer);
        if others.len() == NextDropRequest::PER_BUYER_MAX
            && let Some(oldest) = others.iter().min_by_key(|it| it.asked.revision)
        {
            remove(draft, oldest);
        }
        let mut list = match draft.get::<NextDropList>(product) {
            Some(list) => Arc::unwrap_or_clone(list),
            None => NextDropList { product, requests: 0, announced: Vec::new() },
        };
        list.requests = list.requests.saturating_add(1);
        draft.put(list);
        let request = NextDropRequest { customer, product, variant, asked: draft.stamp() };
        draft.put(request);
        Ok(Done::NextDropRequest(request))
    }
}

impl Rule for NextDropCancel {
    const SINCE: Level = Feature::NextDropRequests.level();

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let named = draft.get::<Product>(self.product).ok_or(Refusal::NotFound(Kind::Reminder))?;
        let request = draft.get::<NextDropRequest>((user(actor)?, whole_product(&named)));
        remove(draft, &*request.ok_or(Refusal::NotFound(Kind::Reminder))?);
        Ok(Done::Accepted)
    }
}

/// Deletes a buyer's request to be told of a product's next sale, and decrements its product's count of
/// requests. Deletes the product's request list if this was the last one.
pub(super) fn remove(draft: &mut Draft<'_>, request: &NextDropRequest) {
    draft.delete::<NextDropRequest>(request.key());
    let Some(list) = draft.get::<NextDropList>(request.product) else { return };
    let mut list = Arc::unwrap_or_clone(list);
    list.requests = list.requests.saturating_sub(1);
    if list.requests == 0 {
        draft.delete::<NextDropList>(request.product);
    } else {
        draft.put(list);
    }
}
