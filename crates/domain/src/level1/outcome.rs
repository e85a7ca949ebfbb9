//! The stored format of feature level 1 for outcomes, which idempotency receipts contain.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::shape::{frozen, shapes, two_versions};
use crate::address::row::Address;
use crate::api_key::row::ApiKey;
use crate::extension::row::ExtensionLength;
use crate::image::Image;
use crate::kernel::id::{SaleId, UserId};
use crate::kernel::value::Millis;
use crate::kernel::value::Sealed;
use crate::keyring::row::Keyring;
use crate::mailing::row::Mailing;
use crate::order::row::Order;
use crate::outcome::{Done, Outcome, Refusal};
use crate::product::row::Product;
use crate::product::variant::Variant;
use crate::reconciliation::row::Reconciliation;
use crate::reminder::booking::Booking;
use crate::reminder::request::NextDropRequest;
use crate::sale::row::Sale;
use crate::session::row::Session;
use crate::settings::row::Settings;
use crate::settings::row::SettingsExtra;
use crate::shop::row::Shop;
use crate::stock::row::Pool;
use crate::waitlist::row::WaitlistEntry;
use crate::webhook::row::{Webhook, WebhookProgress};
use crate::wishlist::row::Wish;

#[derive(Serialize, Deserialize)]
#[serde(remote = "Outcome")]
enum OutcomeV1 {
    Done(#[serde(with = "frozen")] Done),
    Refused(Refusal),
}

/// The format of `Done` at feature level 1. Add variants of later levels at the end, with
/// `#[serde(skip)]`.
#[derive(Serialize, Deserialize)]
#[serde(remote = "Done")]
enum DoneV1 {
    Product(#[serde(with = "frozen")] Box<Product>, #[serde(with = "frozen")] Pool),
    Sale(#[serde(with = "frozen")] Box<Sale>, #[serde(with = "frozen")] Pool, bool),
    Stock(#[serde(with = "frozen")] Pool),
    Order(#[serde(with = "frozen")] Arc<Order>),
    Settings(#[serde(with = "frozen")] Box<Settings>),
    FeatureLevel(u16),
    Ticked {
        more: bool,
        next_due: Option<Millis>,
    },
    Wish(#[serde(with = "frozen")] Box<Wish>),
    WishesRemoved,
    Address(#[serde(with = "frozen")] Arc<Address>),
    AddressRemoved,
    Keyring(#[serde(with = "frozen")] Box<Keyring>),
    Accepted,
    User(UserId),
    Session(#[serde(with = "frozen")] Arc<Session>),
    ApiKey(#[serde(with = "frozen")] Arc<ApiKey>),
    WaitlistEntry {
        #[serde(with = "frozen")]
        entry: Arc<WaitlistEntry>,
        position: u32,
    },
    SaleExtended {
        sale: SaleId,
        more: ExtensionLength,
    },
    Noted(String),
    Webhook(#[serde(with = "frozen")] Arc<Webhook>, #[serde(with = "frozen")] Arc<WebhookProgress>),
    Reconciliation(#[serde(with = "frozen")] Arc<Reconciliation>),
    #[serde(skip)]
    Shop(Arc<Shop>),
    #[serde(skip)]
    ParentProduct(Box<Product>, Pool, Vec<Variant>),
    #[serde(skip)]
    ParentSale(Box<Sale>, Pool, bool, Vec<Variant>),
    #[serde(skip)]
    Image(Image),
    #[serde(skip)]
    AccessCodes {
        sale: SaleId,
        batch: [u8; 16],
    },
    #[serde(skip)]
    Message(Arc<Mailing>),
    #[serde(skip)]
    SettingsWithExtra(Box<Settings>, Arc<SettingsExtra>),
    #[serde(skip)]
    Response(Sealed),
    #[serde(skip)]
    Reminder(Booking),
    #[serde(skip)]
    NextDropRequest(NextDropRequest),
}

shapes! { Outcome as OutcomeV1, Done as DoneV1 }
two_versions! { Outcome }
