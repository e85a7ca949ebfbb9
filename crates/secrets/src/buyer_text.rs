//! Encrypts and decrypts [free texts about a buyer](BuyerText).

use std::borrow::Cow;
use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use firstcome_domain::journal::event::{Event, OrderEvent};
use firstcome_domain::order::Order;
use firstcome_domain::order_archive::row::ArchivedOrder;
use firstcome_domain::user::{User, UserStatus};
use firstcome_domain::value::Sealed;
use firstcome_domain::{BuyerText, OrderId, RowSource, UserId, View as _};
use hmac::Mac as _;

use crate::keys::{Keys, Mac, feed};
use crate::seal::{DataKey, SealError, open_reason};

/// Encrypts a text about a buyer with that buyer's data key.
pub fn seal(key: &DataKey, text: &str) -> Result<BuyerText, SealError> {
    Ok(BuyerText::Sealed(STANDARD_NO_PAD.encode(key.seal_text(text)?.0)))
}

/// Returns the value to store in place of a free text, such as a payment reference, about a buyer whose
/// personal data was erased. The value is a hash keyed with a cluster key, so the text cannot be
/// recovered. Equal texts give equal hashes, so a duplicate reference is still detected.
pub fn unreadable(mut key: Mac, buyer: UserId, text: &str) -> BuyerText {
    for part in
        [b"text about an erased buyer".as_slice(), &buyer.get().to_be_bytes(), text.as_bytes()]
    {
        feed(&mut key, part);
    }
    BuyerText::Sealed(STANDARD_NO_PAD.encode(key.finalize().into_bytes()))
}

/// Decrypts the free-text fields that are stored about one buyer.
pub struct TextReader {
    key: Option<DataKey>,
    is_erased: bool,
}

impl TextReader {
    /// Creates a reader with the buyer's data key. If that key cannot be decrypted, the reader omits the
    /// buyer's encrypted texts.
    pub fn of(rows: &dyn RowSource, keys: &Keys, buyer: UserId) -> Self {
        let user = rows.get::<User>(buyer);
        let is_erased = user.as_ref().is_some_and(|user| user.status == UserStatus::Erased);
        Self { key: DataKey::of(keys, user.as_deref()).unwrap_or_default(), is_erased }
    }

    /// Returns the plaintext of `text`, or `None` if the personal data of its buyer was erased.
    /// Unencrypted texts also give `None` then, because the order archive may still contain such texts
    /// about erased buyers.
    pub fn open(&self, text: &BuyerText) -> Option<String> {
        match text {
            _ if self.is_erased => None,
            BuyerText::Plain(text) => Some(text.clone()),
            BuyerText::Sealed(ciphertext) => {
                let sealed = Sealed(STANDARD_NO_PAD.decode(ciphertext).ok()?);
                self.key.as_ref()?.open_text(&sealed)
            }
        }
    }
}

/// Returns an order with its free texts decrypted, or without them if its buyer is erased. All code that
/// displays an order calls this first.
pub fn opened<'o>(rows: &dyn RowSource, keys: &Keys, order: &'o Order) -> Cow<'o, Order> {
    if !order.may_have_texts() {
        return Cow::Borrowed(order);
    }
    let reader = TextReader::of(rows, keys, order.customer);
    let mut order = order.clone();
    order.replace_texts(|text| reader.open(text).map(BuyerText::Plain));
    Cow::Owned(order)
}

/// Returns the customer of an order, even if that is archived.
pub fn buyer_of(rows: &dyn RowSource, order: OrderId) -> Option<UserId> {
    let archived = || Some(rows.get::<ArchivedOrder>(order)?.customer);
    rows.get::<Order>(order).map(|it| it.customer).or_else(archived)
}

/// Returns an event with its tracking number decrypted, or without it if the buyer is erased.
pub fn opened_event<'e>(rows: &dyn RowSource, keys: &Keys, event: &'e Event) -> Cow<'e, Event> {
    let (Event::OrderStatus { order, tracking_no: Some(text), .. }
    | Event::OrderChanged {
        order,
        what: OrderEvent::TrackingChanged { tracking_no: Some(text), .. },
        ..
    }) = event
    else {
        return Cow::Borrowed(event);
    };
    let plain = buyer_of(rows, *order).and_then(|it| TextReader::of(rows, keys, it).open(text));
    let mut event = event.clone();
    if let Event::OrderStatus { tracking_no, .. }
    | Event::OrderChanged { what: OrderEvent::TrackingChanged { tracking_no, .. }, .. } =
        &mut event
    {
        *tracking_no = plain.map(BuyerText::Plain);
    }
    Cow::Owned(event)
}

/// Returns the users whom the target of an audit entry names, directly or by their orders.
fn buyers_in(rows: &dyn RowSource, target: &str) -> BTreeSet<UserId> {
    let buyer = |word: &str| word.parse().ok().or_else(|| buyer_of(rows, word.parse().ok()?));
    target.split([' ', ',']).filter_map(buyer).collect()
}

/// Returns the buyer whom the target of an audit entry names, if it names exactly one.
pub fn only_buyer_in(rows: &dyn RowSource, target: &str) -> Option<UserId> {
    let buyers = buyers_in(rows, target);
    buyers.first().copied().filter(|_| buyers.len() == 1)
}

/// Encrypts the reason that staff gave for an action on the buyer who owns `key`.
pub fn seal_reason_about(key: &DataKey, reason: &str) -> Result<Sealed, SealError> {
    key.seal_text(reason)
}

/// Decrypts the reason of an audit entry, whether a buyer's key or the cluster's has encrypted it. Returns
/// `None` if a buyer whom `target` names is erased.
pub fn open_reason_about(
    rows: &dyn RowSource,
    keys: &Keys,
    target: &str,
    sealed: &Sealed,
) -> Option<String> {
    let users: Vec<_> =
        buyers_in(rows, target).into_iter().filter_map(|id| rows.get::<User>(id)).collect();
    if users.iter().any(|user| user.status == UserStatus::Erased) {
        return None;
    }
    let of_buyer = || DataKey::of(keys, users.first().map(AsRef::as_ref)).ok()??.open_text(sealed);
    open_reason(keys, target, sealed).or_else(of_buyer)
}
