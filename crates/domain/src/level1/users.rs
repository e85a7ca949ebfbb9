//! The stored formats of feature level 1 for users, their addresses and their credentials.

use serde::{Deserialize, Serialize};

use super::shape::{absent, frozen, shapes, two_versions};
use crate::address::command::{AddressAdd, AddressUpdate};
use crate::address::row::Address;
use crate::api_key::row::{ApiKey, Network};
use crate::kernel::actor::{Role, Scopes};
use crate::kernel::id::{AddressId, ApiKeyId, SessionId, UserId};
use crate::kernel::identity::Digest;
use crate::kernel::value::{CountryCode, Millis, RowStamp, Sealed};
use crate::session::row::{Session, SessionKind};
use crate::user::command::{AdminBootstrap, UserSignUp};
use crate::user::row::{Account, User, UserExtra, UserStatus};

#[derive(Serialize, Deserialize)]
#[serde(remote = "User")]
struct UserV1 {
    id: UserId,
    role: Role,
    status: UserStatus,
    token_epoch: u32,
    epoch_at: Option<Millis>,
    data_key: Option<Sealed>,
    account: Option<Account>,
    external: Option<Sealed>,
    row: RowStamp,
    #[serde(with = "absent")]
    extra: UserExtra,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Address")]
struct AddressV1 {
    customer: UserId,
    id: AddressId,
    body: Sealed,
    #[serde(with = "absent")]
    country: Option<CountryCode>,
    is_default: bool,
    row: RowStamp,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "AddressAdd")]
struct AddressAddV1 {
    id: AddressId,
    body: Sealed,
    #[serde(with = "absent")]
    country: Option<CountryCode>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "AddressUpdate")]
struct AddressUpdateV1 {
    id: AddressId,
    if_version: u64,
    body: Sealed,
    #[serde(with = "absent")]
    country: Option<CountryCode>,
    make_default: bool,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "UserSignUp")]
struct UserSignUpV1 {
    id: UserId,
    data_key: Sealed,
    account: Account,
    proof: [u8; 32],
    #[serde(with = "frozen")]
    address: Option<AddressAdd>,
    #[serde(with = "absent")]
    terms_version: Option<u64>,
    #[serde(with = "absent")]
    mailbox: Option<Digest>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "AdminBootstrap")]
struct AdminBootstrapV1 {
    id: UserId,
    data_key: Sealed,
    account: Account,
    #[serde(with = "absent")]
    mailbox: Option<Digest>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Session")]
struct SessionV1 {
    id: SessionId,
    user: UserId,
    kind: SessionKind,
    epoch: u32,
    refresh_key: u32,
    generation: u32,
    rotated_at: Millis,
    idle_until: Millis,
    expires_at: Millis,
    row: RowStamp,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "ApiKey")]
struct ApiKeyV1 {
    id: ApiKeyId,
    owner: UserId,
    name: String,
    secret: [u8; 32],
    scopes: Scopes,
    networks: Vec<Network>,
    expires_at: Millis,
    row: RowStamp,
}

shapes! {
    User as UserV1, Address as AddressV1, Session as SessionV1, ApiKey as ApiKeyV1,
    AddressAdd as AddressAddV1, AddressUpdate as AddressUpdateV1, UserSignUp as UserSignUpV1,
    AdminBootstrap as AdminBootstrapV1
}
two_versions! { User, Address, Session, ApiKey, AddressAdd, AddressUpdate, UserSignUp, AdminBootstrap }
