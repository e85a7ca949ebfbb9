//! The state of a batch action on several orders, which is passed in form fields from one page to the
//! next. Also tracks the orders that the action has skipped.

use std::collections::{BTreeMap, BTreeSet};

use firstcome_api_types::op;
use firstcome_api_types::order_batch::{
    BatchResult, NewOrderBatch, ORDERS_MAX, OrderBatchBody, SeenOrder,
};
use firstcome_api_types::rfc3339;
use firstcome_api_types::words::BatchAction;
use firstcome_i18n::text;
use maud::{Html, html};

use crate::console::order_filter::OrderFilter;
use crate::console::order_rows::SELECTED;
use crate::console::parts::titled;
use crate::console::{local_time, paced, pictures};
use crate::error::PageError;
use crate::form::{self, hidden};
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{lookup, word};

pub(super) const PATH: &str = "/console/batches";
/// The name of the form field with the filters of the order list in which staff selected the orders.
pub(super) const FILTER: &str = "filter";
/// The checkbox that selects all orders that match the order list's filters.
pub(super) const ALL: &str = "all";
/// The form field with the creation time of the newest order that the order list showed. Orders placed
/// after that time are not included in the batch.
pub(super) const NEWEST: &str = "newest";
/// The form field with the batch's fixed list of order ids and versions.
pub(super) const ORDERS: &str = "orders";
/// The most orders in one batch.
const BATCH_MAX: usize = 5_000;

#[derive(Clone)]
pub(super) struct Batch {
    /// The API request with the batch's action and options, but without the list of orders.
    pub(super) request: NewOrderBatch,
    /// The orders that the batch has yet to process.
    pub(super) orders: Vec<SeenOrder>,
    pub(super) filter: OrderFilter,
    /// Whether the order list's filter may match more orders than this batch contains.
    pub(super) is_cut_short: bool,
    pub(super) is_confirmed: bool,
    /// The idempotency key of all the batch's requests.
    pub(super) key: String,
}

impl Batch {
    /// Reads the batch from the submitted form. If the form holds a selection from the order list,
    /// resolves it to a fixed list of orders.
    pub(super) async fn entered(v: &Visit) -> Result<Self, PageError> {
        let is_set = |name: &str| v.form_value(name) == "true";
        let filter = OrderFilter::parse(v.form_value(FILTER));
        let block_buyers = v.form_value("action") == "block";
        let action = if block_buyers { BatchAction::Cancel } else { v.form_value("action").into() };
        let mut pay_by = None;
        if action == BatchAction::Extend {
            let at =
                local_time::entered(v, "pay_by").map_err(|why| form::invalid(v, "pay_by", why))?;
            pay_by = Some(rfc3339::format(at));
        }
        let packs = matches!(action, BatchAction::Print | BatchAction::Export);
        let include_packed = packs && (is_set("include_packed") || filter.has("packed=true"));
        let mut is_cut_short = is_set("cut_short");
        let seen = |id: &str, version: &str| {
            Some(SeenOrder { id: id.to_owned(), version: version.parse().ok()? })
        };
        let orders = if v.form().contains_key(ORDERS) {
            let pairs = v.form_value(ORDERS).split(' ').filter_map(|pair| pair.split_once(':'));
            pairs.filter_map(|(id, version)| seen(id, version)).take(BATCH_MAX).collect()
        } else if is_set(ALL) {
            let (all, has_more) =
                filter.all(v, BATCH_MAX, rfc3339::parse(v.form_value(NEWEST))).await?;
            is_cut_short = has_more;
            all.into_iter().map(|(id, version)| SeenOrder { id, version }).collect()
        } else {
            v.form()
                .iter()
                .filter_map(|(name, version)| seen(name.strip_prefix(SELECTED)?, version))
                .collect()
        };
        Ok(Self {
            request: NewOrderBatch {
                action,
                orders: Vec::new(),
                pay_by,
                block_buyers,
                include_packed,
                dry_run: false,
            },
            orders,
            filter,
            is_cut_short,
            is_confirmed: is_set("confirmed"),
            key: v.optional_form_value("batch").unwrap_or_else(form::new_key),
        })
    }

    /// Sends the batch's request for at most 100 of its orders.
    pub(super) async fn send(
        &self,
        v: &Visit,
        orders: &[SeenOrder],
        dry_run: bool,
    ) -> Result<OrderBatchBody, PageError> {
        let request = NewOrderBatch { orders: orders.to_vec(), dry_run, ..self.request.clone() };
        let body = paced::retry(|| v.send(op::run_order_batch(&request).key(&self.key))).await?;
        paced::pause().await;
        Ok(body)
    }

    /// Returns what the batch would do to each order, without changing any.
    pub(super) async fn check(&self, v: &Visit) -> Result<Vec<BatchResult>, PageError> {
        let mut results = Vec::new();
        for orders in self.orders.chunks(ORDERS_MAX) {
            results.extend(self.send(v, orders, true).await?.results);
        }
        Ok(results)
    }

    /// Returns a copy of this batch with only the orders whose results satisfy `is_kept`.
    pub(super) fn narrowed(
        &self,
        results: &[BatchResult],
        is_kept: impl Fn(&BatchResult) -> bool,
    ) -> Self {
        let pairs = self.orders.iter().zip(results).filter(|(_, result)| is_kept(result));
        Self { orders: pairs.map(|(order, _)| order.clone()).collect(), ..self.clone() }
    }

    /// Returns a copy of this batch of orders, with each order's expected version updated to the version
    /// that the API reported for it in `results`.
    pub(super) fn renewed(&self, results: &[BatchResult]) -> Self {
        let mut batch = self.clone();
        for (order, result) in batch.orders.iter_mut().zip(results) {
            order.version = result.version.unwrap_or(order.version);
        }
        batch
    }

    /// Renders the hidden fields that carry the batch to its next step.
    pub(super) fn fields(&self) -> Html {
        let request = &self.request;
        let orders: Vec<_> =
            self.orders.iter().map(|it| format!("{}:{}", it.id, it.version)).collect();
        let flags = [
            ("include_packed", request.include_packed),
            ("cut_short", self.is_cut_short),
            ("confirmed", self.is_confirmed),
        ];
        html! {
            (hidden("action", if request.block_buyers { "block" } else { request.action.as_str() }))
            (hidden(ORDERS, &orders.join(" "))) (hidden(FILTER, &self.filter.query())) (hidden("batch", &self.key))
            @if let Some(at) = &request.pay_by { (hidden("pay_by", at)) }
            @for (name, _) in flags.iter().filter(|(_, is_set)| *is_set) { (hidden(name, "true")) }
        }
    }

    /// Renders a button that submits the batch. Its form is multipart, because the list of orders can be
    /// too long for a plain form.
    pub(super) fn button(&self, label: &str) -> Html {
        html! {
            form method="post" action=(PATH) enctype=(pictures::ENCODING) data-download[self.request.action == BatchAction::Export] {
                (self.fields()) button.quiet { (label) }
            }
        }
    }

    pub(super) fn title(&self, v: &Visit) -> String {
        match self.request.action {
            BatchAction::Print => text!(v, "console-slips"),
            BatchAction::Export => text!(v, "console-batch-export"),
            BatchAction::Ship => text!(v, "console-action-mark-as-shipped"),
            BatchAction::Extend => text!(v, "console-action-extend"),
            BatchAction::Cancel if self.request.block_buyers => text!(v, "console-batch-block"),
            BatchAction::Cancel => text!(v, "console-batch-cancel"),
            BatchAction::Other(_) => word(v, "orders"),
        }
    }

    /// Renders a notice if the batch holds only some of the orders that match the order list's filter.
    pub(super) fn cut_short_notice(&self, v: &Visit) -> Html {
        html! { @if self.is_cut_short { p.waiting { (text!(v, "console-batch-cut-short")) } } }
    }

    /// Renders a console page for one step of a batch action, with a link back to the order list.
    pub(super) fn page(&self, v: &Visit, body: &Html) -> Page {
        let back = html! { p { a href=(self.filter.path()) { (text!(v, "console-batch-back")) } } };
        titled(&self.title(v), &html! { (body) (self.cut_short_notice(v)) (back) })
    }
}

/// The orders that a batch has skipped, grouped by reason. Each is listed with its id and its display
/// name.
#[derive(Default)]
pub(super) struct LeftOut(BTreeMap<String, Vec<(String, String)>>);

impl LeftOut {
    const FIELD: &str = "left_out";

    pub(super) fn of(results: &[BatchResult]) -> Self {
        let mut left_out = Self::default();
        left_out.add(results);
        left_out
    }

    /// Reads from the submitted form the orders that the batch's earlier steps skipped.
    pub(super) fn entered(v: &Visit) -> Self {
        let mut left_out = Self::default();
        for entry in v.form_value(Self::FIELD).split(' ') {
            if let [reason, id, name] = entry.split(':').collect::<Vec<_>>()[..] {
                left_out
                    .0
                    .entry(reason.to_owned())
                    .or_default()
                    .push((id.to_owned(), name.to_owned()));
            }
        }
        left_out
    }

    pub(super) fn add(&mut self, results: &[BatchResult]) {
        for result in results {
            if let Some(reason) = &result.left_out {
                let name = result.number.as_ref().unwrap_or(&result.order_id);
                self.0
                    .entry(reason.clone())
                    .or_default()
                    .push((result.order_id.clone(), name.clone()));
            }
        }
    }

    pub(super) fn count(&self) -> usize {
        self.0.values().map(Vec::len).sum()
    }

    /// Renders the hidden field that passes the skipped orders on to the batch's next step.
    pub(super) fn field(&self) -> Html {
        let entries = self.0.iter().flat_map(|(reason, orders)| {
            orders.iter().map(move |(id, name)| format!("{reason}:{id}:{name}"))
        });
        hidden(Self::FIELD, &entries.collect::<Vec<_>>().join(" "))
    }

    /// Renders each reason why the batch action skipped orders, with links to those orders. Renders
    /// nothing if it skipped none.
    pub(super) fn render(&self, v: &Visit) -> Html {
        let explained = |reason: &str| {
            let of_problem = || v.locale.lookup(&format!("problem-{reason}-title"), None);
            lookup(v, &format!("left_out.{reason}"))
                .or_else(of_problem)
                .unwrap_or_else(|| word(v, reason))
        };
        html! { @if !self.0.is_empty() { section.left-out {
            h2 { (text!(v, "console-batch-left-out", count = self.count())) }
            @for (reason, orders) in &self.0 {
                p data-reason=(reason) {
                    strong { (explained(reason)) } br;
                    @for (id, name) in orders { (order_link(id, name)) }
                }
            }
        } } }
    }
}

fn order_link(id: &str, name: &str) -> Html {
    html! { a href={ "/console/orders/" (crate::url::encode(id)) } { code { (name) } } " " }
}

/// Renders links to the orders that the batch did not skip, and for which `is_meant` is true.
pub(super) fn links(results: &[BatchResult], is_meant: impl Fn(&BatchResult) -> bool) -> Html {
    html! { @for it in results.iter().filter(|it| it.left_out.is_none() && is_meant(it)) {
        (order_link(&it.order_id, it.number.as_ref().unwrap_or(&it.order_id)))
    } }
}

/// Renders each warning from a batch action, with links to the orders that it applies to.
pub(super) fn warnings(v: &Visit, results: &[BatchResult]) -> Html {
    let included = results.iter().filter(|result| result.left_out.is_none());
    let kinds: BTreeSet<_> = included.flat_map(|result| &result.warnings).collect();
    html! { @for kind in kinds {
        p.refused role="alert" {
            strong { (word(v, format!("batch_warning.{kind}"))) } br;
            (links(results, |result| result.warnings.contains(kind)))
        }
    } }
}
