//! Messages of staff to the people of a sale or a product.

use std::borrow::Cow;

use firstcome_domain::mailing::{Audience, Content, Mailing};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{rfc3339, words};

/// A mail to many people, and how far it is.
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
    /// Mails that were put into the outbox so far: one for each person who has an account.
    #[schema(example = 4210)]
    pub queued: u64,
    /// `null` for a notice that the shop writes itself.
    #[schema(example = "Your lamp ships in June")]
    pub subject: Option<String>,
    pub created_at: String,
}

impl MessageBody {
    /// Shows a mailing.
    pub fn of(mailing: &Mailing) -> Self {
        let subject = match &mailing.content {
            Content::Message { subject, .. } => Some(subject.clone()),
            _ => None,
        };
        Self {
            object: "message".into(),
            id: mailing.id.to_string(),
            status: if mailing.is_sending() { "sending" } else { "sent" }.into(),
            queued: mailing.queued,
            subject,
            created_at: rfc3339::format(mailing.since.now),
        }
    }
}

/// A message.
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

/// Who gets a message. `buyers`: those whose order has not expired, failed, been canceled or returned.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum MessageAudience {
    Buyers,
    Line,
    All,
}

impl From<MessageAudience> for Audience {
    fn from(to: MessageAudience) -> Self {
        match to {
            MessageAudience::Buyers => Self::Buyers,
            MessageAudience::Line => Self::Line,
            MessageAudience::All => Self::All,
        }
    }
}

/// A message for the caller alone.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MessageTest {
    #[schema(min_length = 1, max_length = 150, example = "Your lamp ships in June")]
    pub subject: String,
    /// Plain text.
    #[schema(min_length = 1, max_length = 10_000, example = "The factory is late. We are sorry.")]
    pub text: String,
}

/// How many people a sale or a product has now. Those without an account get no mail.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[schema(as = Audience)]
pub struct AudienceBody {
    /// Always `audience`.
    #[schema(example = "audience")]
    pub object: Cow<'static, str>,
    /// People whose order has not expired, failed, been canceled or returned.
    #[schema(example = 500)]
    pub buyers: u64,
    /// Their orders that are neither shipped nor handed over.
    #[schema(example = 480)]
    pub unshipped_orders: u64,
    /// Places in line.
    #[schema(example = 4210)]
    pub line: u64,
}
