//! A buyer's entry with its sale, and its receipt.

use axum::body::Body;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::variant::full_name;
use firstcome_api_types::waitlist::WaitlistEntryBody;
use serde_json::json;

use crate::error::PageError;
use crate::page::Page;
use crate::store::load;
use crate::url;
use crate::visit::Visit;

/// An entry in the line of a sale.
pub(in crate::store) struct Entry {
    pub(in crate::store) body: WaitlistEntryBody,
    /// The sale of its line, which may be that of a variant.
    pub(in crate::store) line: String,
    /// The whole sale.
    pub(in crate::store) sale: SaleBody,
}

impl Entry {
    pub(in crate::store) async fn load(v: &Visit, id: &str) -> Result<Self, PageError> {
        let path = format!("/v1/waitlist-entries/{}", url::encode(id));
        let body: WaitlistEntryBody = v.get(&path).await?;
        let line = body.sale_id.clone().ok_or(PageError::NotFound)?;
        let mut sale: SaleBody = load::as_buyer(v, &format!("/v1/sales/{line}")).await?;
        if let Some(parent) = sale.parent_id.take() {
            sale = load::as_buyer(v, &format!("/v1/sales/{parent}")).await?;
        }
        Ok(Self { body, line, sale })
    }

    /// A sale that has closed ends its entries a few at a time.
    pub(super) fn is_waiting(&self) -> bool {
        self.body.status == "waiting" && self.sale.state != "closed"
    }

    /// Whether it can move to another size. An access code would have to be typed again.
    pub(super) fn can_change(&self) -> bool {
        self.body.draw.is_some() && self.sale.variants.len() > 1 && self.sale.access != "code"
    }

    /// The title of the sale, with the size.
    pub(super) fn name(&self) -> String {
        let variant = self.sale.variants.iter().find(|it| it.sale_id == self.line);
        let title = &self.sale.title;
        variant.map_or_else(|| title.clone(), |it| full_name(title, &it.options))
    }

    pub(super) fn sale_page(&self) -> String {
        let variant = Some(self.line.as_str()).filter(|line| *line != self.sale.id);
        url::with_variant(&url::page_of(&self.sale.id), variant)
    }

    /// What a verifier needs, and nothing about the buyer. `None` unless it is in a draw.
    pub(in crate::store) fn receipt(&self) -> Option<String> {
        let (id, draw) = (&self.body.id, self.body.draw.as_ref()?);
        Some(format!("{:#}\n", json!({ "id": id, "sale_id": self.line, "draw": draw })))
    }
}

/// The receipt of an entry, as a file.
pub(in crate::store) async fn receipt(v: &Visit, id: &str) -> Result<Page, PageError> {
    let text = Entry::load(v, id).await?.receipt().ok_or(PageError::NotFound)?;
    Ok(Page::Download { name: "receipt.json", body: Body::from(text) })
}
