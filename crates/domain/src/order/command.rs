//! Commands about orders.

use serde::{Deserialize, Serialize};

use super::number::OrderNumber;
use crate::kernel::extra::optional_fields;
use crate::kernel::id::{AddressId, OrderId, UserId};
use crate::kernel::identity::{Digest, Pass};
use crate::kernel::text::BuyerText;
use crate::kernel::value::{CountryCode, EmailIndex, Millis, Money, Sealed};
use crate::kernel::version::{Level, Versioned};
use crate::stock::row::PoolId;
use crate::user::row::Account;

/// One requested line; its target is a sale or a product.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RequestedLine {
    /// The stock to buy from: that of the named sale or product.
    pub target: PoolId,
    /// Units, 1..=100.
    pub quantity: u32,
}

/// Where an order goes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ShipTo {
    /// To an address that was sent with the order, encrypted with the customer's key.
    Sent(Sealed),
    /// To one of the customer's saved addresses, as it is when the order is placed.
    Saved(AddressId),
    /// To an address that the buyer provides later, before paying. From feature level 2 on.
    Later,
    /// Like `Sent`, with the country of the address. From feature level 2 on.
    SentTo(Sealed, CountryCode),
}

impl ShipTo {
    /// Wraps a shipping address that came with the request, and its country if that is given.
    pub fn sent(sealed: Sealed, country: Option<CountryCode>) -> Self {
        match country {
            Some(country) => Self::SentTo(sealed, country),
            None => Self::Sent(sealed),
        }
    }

    /// Returns the lowest feature level that accepts a command with this shipping address.
    pub(crate) const fn since(address: Option<&Self>) -> Level {
        Level::second_if(matches!(address, Some(Self::Later | Self::SentTo(..))))
    }

    /// Returns the encrypted address, if the command itself carries one.
    pub(crate) const fn sealed(&self) -> Option<&Sealed> {
        match self {
            Self::Sent(sealed) | Self::SentTo(sealed, _) => Some(sealed),
            Self::Saved(_) | Self::Later => None,
        }
    }
}

/// `POST /v1/orders`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderCreate {
    /// A newly generated id for the order.
    pub id: OrderId,
    /// The requested order lines, 1..=20. The quantities of lines for the same product or sale are added
    /// up.
    pub lines: Vec<RequestedLine>,
    /// The address to ship the order to.
    pub address: Option<ShipTo>,
    /// The total that the buyer saw, if the request includes it.
    pub expected_total: Option<Money>,
    /// The buyer's access code, and a hash of the claim in their login token that identifies the same
    /// person across accounts. From feature level 2 on.
    pub pass: Pass,
}

/// `POST /v1/admin/orders`: staff, or a shop's server, place an order for a customer.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderCreateFor {
    /// The customer for whom the order is placed. Any address in the command is encrypted with their
    /// key.
    pub customer: UserId,
    /// The order.
    pub order: OrderCreate,
}

/// `POST /v1/admin/orders` with `lost`: an admin re-enters an order that was lost when the shop was
/// restored from a backup.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderReenter {
    /// The command that places the lost order again for its buyer.
    pub create: OrderCreateFor,
    /// The number of the lost order, which the re-entered order keeps. If this is `None`, the order gets
    /// a new number.
    pub number: Option<OrderNumber>,
    /// The account to create for the buyer, if the restore has lost that too.
    pub account: Option<Box<LostAccount>>,
}

/// An account that is recreated for a customer after a restore from backup has lost it. It has no
/// password, so its owner signs in with a mailed code or resets the password.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LostAccount {
    /// The key that encrypts the customer's personal data.
    pub data_key: Sealed,
    /// The customer's e-mail address and profile.
    pub account: Account,
    /// The keyed hash of the customer's e-mail address, which is the same for all its spellings.
    pub mailbox: Digest,
}

/// `POST /v1/orders/{id}/cancellations`, `POST /v1/admin/orders/{id}/cancellations`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderCancel {
    /// Which order.
    pub id: OrderId,
}

/// `POST /v1/admin/orders/{id}/shipments`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderShip {
    /// Which order.
    pub id: OrderId,
    /// The tracking number, 1..=64 characters.
    pub tracking_no: Option<BuyerText>,
    /// The carrier, 1..=64 characters. From feature level 2 on.
    pub carrier: Option<String>,
}

/// `POST /v1/admin/orders/{id}/deliveries`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderDeliver {
    /// Which order.
    pub id: OrderId,
}

/// `POST /v1/admin/orders/{id}/handovers`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderHandOver {
    /// Which order.
    pub id: OrderId,
}

/// An [`OrderDeliver`] that says when the parcel arrived.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderDeliverAt {
    /// Which order.
    pub id: OrderId,
    /// When the parcel arrived.
    pub at: Millis,
}

/// Marks orders as being packed. Only logs from before release 0.8.0 have this command.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrdersPack {
    /// Which orders.
    pub ids: Vec<OrderId>,
}

impl OrdersPack {
    /// The most orders in one command.
    pub const MAX: usize = 100;
}

/// Records that these orders are about to be exported for printing shipping labels.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrdersExport {
    /// Which orders; at most [`OrdersPack::MAX`].
    pub ids: Vec<OrderId>,
}

/// Records that an order's packing slip is about to be printed, and marks the order as being packed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SlipPrint {
    /// Which order.
    pub id: OrderId,
    /// Staff want the slip even if the order is already being packed.
    pub even_if_packed: bool,
}

/// `PUT /v1/admin/orders/{id}/staff-note`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StaffNoteSet {
    /// Which order.
    pub id: OrderId,
    /// 1..=200 characters; `None` removes the note.
    pub note: Option<BuyerText>,
}

/// `POST /v1/admin/orders/{id}/unpackings`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderUnpack {
    /// Which order.
    pub id: OrderId,
}

/// `POST /v1/orders/{id}/cancellation-requests`: cancels an order, or asks staff to do so if the
/// buyer cannot.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CancellationAsk {
    /// Which order.
    pub id: OrderId,
}

/// `POST /v1/admin/orders/{id}/cancellation-rejections`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CancellationReject {
    /// Which order.
    pub id: OrderId,
    /// What the customer is told, 1..=200 characters.
    pub reason: BuyerText,
}

/// `POST /v1/admin/orders/{id}/refunds`: refunds money, and may also take back units. Without `amount`
/// and `lines`, it refunds everything that is not refunded yet. `amount`, `lines` and `reason` need
/// feature level 2.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderRefund {
    /// Which order.
    pub id: OrderId,
    /// Whether the units are restocked or scrapped; `None` restocks those that never left the shop.
    pub restock: Option<bool>,
    /// The amount to refund in minor units, instead of the price of `lines`.
    pub amount: Option<i64>,
    /// The units to refund.
    pub lines: Vec<RequestedLine>,
    /// What the customer is told, 1..=200 characters.
    pub reason: Option<BuyerText>,
}

impl OrderRefund {
    /// Creates a command that refunds all the remaining units and money of an order.
    pub const fn whole(id: OrderId) -> Self {
        Self { id, restock: None, amount: None, lines: Vec::new(), reason: None }
    }
}

/// `PUT /v1/orders/{id}/address`, `PUT /v1/admin/orders/{id}/address`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderAddressSet {
    /// Which order.
    pub id: OrderId,
    /// The customer that the order must belong to. The address is encrypted for this customer, or is one
    /// of their saved addresses.
    pub customer: UserId,
    /// The address to ship the order to.
    pub address: ShipTo,
    /// The order's current encrypted address, and the country that the proposing node found by
    /// decrypting it. The order does not store that country in plain text.
    pub previous: Option<(Sealed, CountryCode)>,
}

/// `POST /v1/admin/orders/{id}/redirections`: a new address for a shipped parcel that could not be delivered.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderRedirect(pub OrderAddressSet);

/// `POST /v1/admin/orders/{id}/reinstatements`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderReinstate {
    /// The order to replace. It must have expired or been canceled. A canceled order qualifies only if
    /// its bank transfer was reversed, or if the seller's external shop has taken a payment for it that
    /// was not accepted here.
    pub expired: OrderId,
    /// A newly generated id for the replacement order.
    pub id: OrderId,
    /// The command's optional fields.
    #[serde(skip)]
    pub extra: SupplyExtra,
}

optional_fields! {
    /// The optional fields of the staff commands that replace an ended order or exchange an order's
    /// units. They say where the units may come from.
    pub struct SupplyExtra {
        /// Whether units that the order's own sale lacks may come from another sale of the product.
        #[since(OtherSaleUnits)]
        pub from_other_sale: bool,
    }
}

/// `POST /v1/admin/orders/{id}/return-rejections`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReturnReject {
    /// Which order.
    pub id: OrderId,
    /// What the customer is told, 1..=200 characters.
    pub reason: BuyerText,
}

/// `POST /v1/orders/{id}/return-withdrawals`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReturnWithdraw {
    /// Which order.
    pub id: OrderId,
}

/// `POST /v1/orders/{id}/receptions` (the buyer keeps the goods)
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderConfirm {
    /// Which order.
    pub id: OrderId,
}

/// `POST /v1/orders/{id}/returns`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderReturn {
    /// Which order.
    pub id: OrderId,
}

/// `POST /v1/admin/orders/{id}/return-receipts`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReturnReceive {
    /// Which order.
    pub id: OrderId,
    /// Whether the returned units become available again. Otherwise they are scrapped.
    pub restock: bool,
    /// The command's optional fields.
    #[serde(skip)]
    pub extra: ReturnReceiveExtra,
}

optional_fields! {
    /// The optional fields of a [`ReturnReceive`].
    pub struct ReturnReceiveExtra {
        /// The units that came back. Needed only if fewer arrived than the buyer announced, or some are
        /// damaged.
        #[since(LinesApart)]
        pub lines: Vec<ReceivedLine>,
        /// The note that staff attach to the order. It has no effect on how commands are processed.
        #[cfg(feature = "next")]
        #[since(OrderNotes)]
        pub note: Option<String>,
    }
}

/// Units that a buyer has returned, and whether they can be sold again.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReceivedLine {
    /// The units.
    pub units: RequestedLine,
    /// Whether these units become available again. Otherwise they are scrapped.
    pub restock: bool,
}

/// `POST /v1/orders/{id}/withdrawals`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderWithdraw {
    /// Which order.
    pub id: OrderId,
    /// The name that the buyer gave, encrypted with the buyer's data key.
    pub name: Sealed,
    /// The units that the buyer no longer wants. An empty list means all remaining units.
    pub lines: Vec<RequestedLine>,
}

/// `POST /v1/admin/orders/{id}/withdrawals`: staff record a withdrawal that came by letter or mail.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WithdrawalRecord {
    /// The buyer's declaration of withdrawal.
    pub statement: OrderWithdraw,
    /// When the buyer declared the withdrawal. The default is now.
    pub received_at: Option<Millis>,
}

/// `POST /v1/auth/withdrawals`: a withdrawal with a mailed code instead of a login.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WithdrawalByCode {
    /// The buyer's declaration of withdrawal.
    pub statement: OrderWithdraw,
    /// The e-mail address of the buyer's account.
    pub email: EmailIndex,
    /// The MAC of the code that was typed.
    pub mac: [u8; 32],
}

/// `POST /v1/admin/orders/{id}/withdrawal-decisions`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WithdrawalDecide {
    /// Which order.
    pub id: OrderId,
    /// Whether staff accept the withdrawal.
    pub accept: bool,
    /// What the customer is told, 1..=200 characters. A rejection needs one.
    pub reason: Option<BuyerText>,
    /// Whether staff say that the parcel has already been sent, although the order is not marked as
    /// shipped.
    pub shipped: bool,
}

/// `POST /v1/admin/order-acknowledgements`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrdersAcknowledge {
    /// Which orders.
    pub ids: Vec<OrderId>,
}

impl OrdersAcknowledge {
    /// The most orders in one command.
    pub const MAX: usize = 100;
}

/// An [`OrderCancel`] in which staff choose whether to restock the units. It is a separate command
/// because `OrderCancel` has no optional fields at feature level 3. [`OrderReturnLines`] is separate for
/// the same reason.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderCancelWithRestock {
    /// Which order.
    pub id: OrderId,
    /// Whether the order's units become available again. Otherwise they are scrapped.
    pub restock: bool,
}

/// An [`OrderReturn`] of some units.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderReturnLines {
    /// Which order.
    pub id: OrderId,
    /// The units to return.
    pub lines: Vec<RequestedLine>,
}

/// `POST /v1/admin/orders/{id}/exchanges`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderExchange {
    /// Which order.
    pub id: OrderId,
    /// The sale or product of the order line whose units are exchanged.
    pub from: PoolId,
    /// The sale or the product of the variant to exchange for.
    pub to: PoolId,
    /// Units, 1..=100.
    pub quantity: u32,
    /// The command's optional fields.
    #[serde(skip)]
    pub extra: SupplyExtra,
}

impl Versioned for CancellationAsk {}
impl Versioned for CancellationReject {}
impl Versioned for OrderDeliverAt {}
impl Versioned for OrderHandOver {}
impl Versioned for OrderReenter {}
impl Versioned for OrderRedirect {}
impl Versioned for OrderUnpack {}
impl Versioned for OrdersExport {}
impl Versioned for OrdersPack {}
impl Versioned for SlipPrint {}
impl Versioned for StaffNoteSet {}
impl Versioned for OrderCancelWithRestock {}
impl Versioned for OrderReturnLines {}
impl Versioned for OrderExchange {}
impl Versioned for OrderWithdraw {}
impl Versioned for WithdrawalRecord {}
impl Versioned for WithdrawalByCode {}
impl Versioned for WithdrawalDecide {}
impl Versioned for OrdersAcknowledge {}
impl Versioned for OrderCancel {}
impl Versioned for OrderAddressSet {}
impl Versioned for OrderReinstate {}
impl Versioned for ReturnReject {}
impl Versioned for ReturnWithdraw {}
impl Versioned for OrderDeliver {}
impl Versioned for OrderConfirm {}
impl Versioned for OrderReturn {}
impl Versioned for ReturnReceive {}
