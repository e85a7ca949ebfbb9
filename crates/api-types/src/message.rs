//! Messages from staff to the buyers and the waitlist of a sale or a product.

use std::borrow::Cow;

use firstcome_domain::mailing::{Audience, Content, Mailing};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{rfc3339, words};

/// A bulk mail and its sending progress.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Message)]
pub struct MessageBody {
    /// Always `message`.
    #[schema(example = "message")]
    pub object: Cow<'static, str>,
    /// `msg_...`
    #[schema(example = "msg_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub id: String,
    pub status: words::MessageStatus,
    /// How many mails have been queued for sending so far: one for each recipient who has an account.
    #[schema(example = 4210)]
    pub queued: u64,
    /// The message's subject. `null` for a notice that the shop sends automatically.
    #[schema(example = "Your lamp ships in June")]
    pub subject: Option<String>,
    /// The message's text. `null` for a notice that the shop sends automatically.
    #[schema(example = "The factory is late. We are sorry.")]
    pub text: Option<String>,
    /// The recipients. `null` for a notice that the shop sends automatically.
    pub to: Option<MessageAudience>,
    /// The sale or the product that the message is about.
    #[schema(example = "sal_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub target_id: String,
    pub created_at: String,
}

impl MessageBody {
    /// Converts a bulk mailing to its API representation, with its sending status.
    pub fn of(mailing: &Mailing) -> Self {
        let (to, subject, text) = match mailing.content.clone() {
            Content::Message { to, subject, text } | Content::Stopped { to, subject, text } => {
                (Some(to.into()), Some(subject), Some(text))
            }
            _ => (None, None, None),
        };
        let status = match mailing.content {
            Content::Stopped { .. } => "stopped",
            _ if mailing.is_sending() => "sending",
            _ => "sent",
        };
        Self {
            object: "message".into(),
            id: mailing.id.to_string(),
            status: status.into(),
            queued: mailing.queued,
            subject,
            text,
            to,
            target_id: words::pool_text(mailing.target),
            created_at: rfc3339::format(mailing.since.now),
        }
    }
}

/// A message from staff, to be mailed to the buyers or the waitlist of a sale or product.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewMessage {
    pub to: MessageAudience,
    #[schema(min_length = 1, max_length = 150, example = "Your lamp ships in June")]
    pub subject: String,
    /// Plain text.
    #[schema(min_length = 1, max_length = 10_000, example = "The factory is late. We are sorry.")]
    pub text: String,
}

/// Who gets a message. `buyers`: people who hold or have bought a unit. `line`: people in the
/// waitlist. `all`: both. `called_off`: people who lost units because the sale was called off.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum MessageAudience {
    Buyers,
    Line,
    All,
    CalledOff,
}

impl From<MessageAudience> for Audience {
    fn from(to: MessageAudience) -> Self {
        match to {
            MessageAudience::Buyers => Self::Buyers,
            MessageAudience::Line => Self::Line,
            MessageAudience::All => Self::All,
            MessageAudience::CalledOff => Self::CalledOff,
        }
    }
}

impl From<Audience> for MessageAudience {
    fn from(to: Audience) -> Self {
        match to {
            Audience::Buyers => Self::Buyers,
            Audience::Line => Self::Line,
            Audience::All => Self::All,
            Audience::CalledOff => Self::CalledOff,
        }
    }
}

/// A test message, which is sent only to the caller.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MessageTest {
    #[schema(min_length = 1, max_length = 150, example = "Your lamp ships in June")]
    pub subject: String,
    /// Plain text.
    #[schema(min_length = 1, max_length = 10_000, example = "The factory is late. We are sorry.")]
    pub text: String,
}

/// The current number of possible recipients of a message about a sale or a product. People without an
/// account get no mail.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[schema(as = Audience)]
pub struct AudienceBody {
    /// Always `audience`.
    #[schema(example = "audience")]
    pub object: Cow<'static, str>,
    /// People who hold or have bought a unit.
    #[schema(example = 500)]
    pub buyers: u64,
    /// The buyers' orders whose units are neither shipped nor handed over.
    #[schema(example = 480)]
    pub unshipped_orders: u64,
    /// How many of the `unshipped_orders` are unpaid and also contain items that are not from this sale.
    /// Calling off the sale cancels those other items too.
    #[schema(example = 3)]
    pub unpaid_mixed_orders: u64,
    /// The buyers' orders that staff marked as handed over without a parcel, as with a pickup.
    #[schema(example = 0)]
    pub handed_over_orders: u64,
    /// People who lost units because the sale was called off.
    #[schema(example = 0)]
    pub called_off: u64,
    /// The number of waitlist entries.
    #[schema(example = 4210)]
    pub line: u64,
}
