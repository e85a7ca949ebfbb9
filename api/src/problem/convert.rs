//! Converts errors from other crates to error responses: errors about keys, tokens, passwords and the
//! order archive.

use firstcome_secrets::keyring::KeyringError;
use firstcome_secrets::password::pool::HashError;
use firstcome_secrets::seal::SealError;
use firstcome_secrets::token::access::TokenError;
use firstcome_services::order_archive::ReadError;

use super::{Code, Problem};

impl From<TokenError> for Problem {
    fn from(error: TokenError) -> Self {
        match error {
            TokenError::Invalid => Self::new(Code::TokenInvalid),
            TokenError::Refused(reason) => Self::new(Code::TokenInvalid).detail(reason),
            TokenError::KeyringMissing => Self::new(Code::NotReady),
            TokenError::Expired => Self::new(Code::TokenExpired),
        }
    }
}

impl From<SealError> for Problem {
    fn from(error: SealError) -> Self {
        match error {
            SealError::Failed | SealError::TooLong => Self::new(Code::Internal),
            SealError::KeyringUnknown => Self::new(Code::NotReady),
        }
    }
}

impl From<HashError> for Problem {
    fn from(error: HashError) -> Self {
        match error {
            HashError::Busy { retry_after_seconds } => {
                Self::new(Code::AuthBusy).retry_after(retry_after_seconds)
            }
            HashError::Failed => Self::new(Code::Internal),
        }
    }
}

impl From<KeyringError> for Problem {
    fn from(error: KeyringError) -> Self {
        match error {
            KeyringError::Mismatch(_) | KeyringError::Unknown => {
                Self::new(Code::NotReady).member("failing", vec![error.to_string()])
            }
            KeyringError::Creation => Self::new(Code::Internal),
            KeyringError::Node(failure) => failure.into(),
        }
    }
}

impl From<ReadError> for Problem {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Missing(number) => Self::new(Code::NotReady).detail(format!(
                "Archive file {number} is missing or damaged on this node, which is asking the \
                 others for it. Retry, or use another node."
            )),
            ReadError::Node(failure) => failure.into(),
        }
    }
}
