//! Encrypts and decrypts [free texts about a buyer](BuyerText).

use std::borrow::Cow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use firstcome_domain::order::Order;
use firstcome_domain::user::{User, UserStatus};
use firstcome_domain::value::Sealed;
use firstcome_domain::{BuyerText, RowSource, UserId, View as _};
use hmac::Mac as _;

use crate::keys::{Keys, Mac, feed};
use crate::seal::{DataKey, SealError};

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
