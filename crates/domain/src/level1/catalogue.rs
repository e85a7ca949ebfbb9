//! The stored formats of feature level 1 for products, sales, stock, waitlist entries and wishlist
//! items.

use serde::{Deserialize, Serialize};

use super::shape::{absent, frozen, shapes, two_versions};
use crate::draw::row::Lot;
use crate::kernel::id::{AddressId, OrderId, ProductId, SaleId, UserId, WaitlistEntryId};
use crate::kernel::identity::{Digest, Pass};
use crate::kernel::value::{CountryCode, Millis, Money, RowStamp, Sealed};
use crate::order::command::ShipTo;
use crate::product::command::{ProductChanges, ProductCreate, ProductUpdate};
use crate::product::row::{Options, Product, ProductExtra};
use crate::sale::admission::{Admission, AdmissionChanges};
use crate::sale::command::{SaleCreate, SaleCreateExtra, SaleUpdate, SaleUpdateExtra};
use crate::sale::row::{Disclosure, Sale, SaleExtra};
use crate::stock::row::{Balances, Pool, PoolId};
use crate::waitlist::command::WaitlistJoin;
use crate::waitlist::row::{EntryEnd, EntryStatus, WaitlistEntry};
use crate::wishlist::command::WishlistOrder;
use crate::wishlist::row::{Wish, WishlistItem};

#[derive(Serialize, Deserialize)]
#[serde(remote = "Product")]
struct ProductV1 {
    id: ProductId,
    name: String,
    description: Option<String>,
    image_url: Option<String>,
    no_shipping: bool,
    price: Money,
    discontinued: bool,
    waitlist: bool,
    due_at: Option<Millis>,
    row: RowStamp,
    #[serde(with = "absent")]
    extra: ProductExtra,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Sale")]
#[expect(clippy::struct_excessive_bools, reason = "the shape is frozen")]
struct SaleV1 {
    id: SaleId,
    product: ProductId,
    title: String,
    opens_at: Millis,
    closes_at: Option<Millis>,
    per_customer_limit: u32,
    pay_within_ms: Option<i64>,
    price: Money,
    disclosure: Disclosure,
    paused: bool,
    waitlist: bool,
    closed: bool,
    opened: bool,
    due_at: Option<Millis>,
    row: RowStamp,
    #[serde(with = "absent")]
    extra: SaleExtra,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "SaleCreate")]
struct SaleCreateV1 {
    id: SaleId,
    product: ProductId,
    title: String,
    units: u64,
    price: Option<Money>,
    opens_at: Millis,
    closes_at: Option<Millis>,
    per_customer_limit: u32,
    pay_within_ms: Option<i64>,
    disclosure: Disclosure,
    waitlist: bool,
    allow_past: bool,
    #[serde(with = "absent")]
    variants: Vec<(ProductId, u64)>,
    #[serde(with = "absent")]
    admission: Admission,
    #[serde(skip)]
    extra: SaleCreateExtra,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "SaleUpdate")]
#[expect(clippy::option_option, reason = "the shape is frozen")]
struct SaleUpdateV1 {
    id: SaleId,
    if_version: u64,
    title: Option<String>,
    price: Option<Money>,
    opens_at: Option<Millis>,
    closes_at: Option<Option<Millis>>,
    per_customer_limit: Option<u32>,
    pay_within_ms: Option<Option<i64>>,
    disclosure: Option<Disclosure>,
    waitlist: Option<bool>,
    #[serde(with = "absent")]
    admission: AdmissionChanges,
    #[serde(skip)]
    extra: SaleUpdateExtra,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "WaitlistJoin")]
struct WaitlistJoinV1 {
    id: WaitlistEntryId,
    target: PoolId,
    quantity: u32,
    address: Option<ShipTo>,
    #[serde(with = "absent")]
    pass: Pass,
    #[serde(with = "absent")]
    salt: Option<[u8; 32]>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "WishlistOrder")]
struct WishlistOrderV1 {
    id: OrderId,
    address: Option<ShipTo>,
    expected_total: Option<Money>,
    #[serde(with = "absent")]
    pass: Pass,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Pool")]
struct PoolV1 {
    id: PoolId,
    balances: Balances,
    waiting: u32,
    row: RowStamp,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "WaitlistEntry")]
struct WaitlistEntryV1 {
    id: WaitlistEntryId,
    pool: PoolId,
    customer: UserId,
    quantity: u32,
    address: Option<Sealed>,
    #[serde(with = "absent")]
    country: Option<CountryCode>,
    status: EntryStatus,
    order: Option<OrderId>,
    reason: Option<EntryEnd>,
    #[serde(with = "absent")]
    saved_address: Option<AddressId>,
    #[serde(with = "absent")]
    lot: Option<Lot>,
    #[serde(with = "absent")]
    access_code: Option<Digest>,
    row: RowStamp,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Wish")]
struct WishV1 {
    item: WishlistItem,
    product: ProductId,
    name: String,
    #[serde(with = "absent")]
    options: Options,
    unit_price: Money,
    discontinued: bool,
    #[serde(with = "frozen")]
    sale: Option<Box<Sale>>,
    #[serde(with = "frozen")]
    pool: Pool,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "ProductCreate")]
struct ProductCreateV1 {
    id: ProductId,
    name: String,
    description: Option<String>,
    image_url: Option<String>,
    no_shipping: bool,
    price: Money,
    stock: u64,
    waitlist: bool,
    #[serde(with = "absent")]
    extra: ProductExtra,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "ProductUpdate")]
#[expect(clippy::option_option, reason = "the shape is frozen")]
struct ProductUpdateV1 {
    id: ProductId,
    if_version: u64,
    name: Option<String>,
    description: Option<Option<String>>,
    image_url: Option<Option<String>>,
    no_shipping: Option<bool>,
    price: Option<Money>,
    waitlist: Option<bool>,
    #[serde(with = "absent")]
    extra: ProductChanges,
}

shapes! {
    Product as ProductV1, Sale as SaleV1, Pool as PoolV1, WaitlistEntry as WaitlistEntryV1,
    Wish as WishV1,
    ProductCreate as ProductCreateV1,
    ProductUpdate as ProductUpdateV1,
    SaleCreate as SaleCreateV1, SaleUpdate as SaleUpdateV1,
    WaitlistJoin as WaitlistJoinV1, WishlistOrder as WishlistOrderV1
}
two_versions! {
    Product, Sale, Pool, WaitlistEntry, ProductCreate, ProductUpdate, SaleCreate, SaleUpdate,
    WaitlistJoin, WishlistOrder
}
