//! Creates accounts for `bench --real-buyers`. This is available only if the server's options enable it,
//! and never in production.
//!
//! The accounts are created with the same commands as a real sign-up and login. They all share one
//! password hash, because hashing a password for each would take an hour. Nobody knows the password.

use firstcome_api_types::bench::{BenchAccountBody, NewBenchAccount};
use firstcome_api_types::op;
use firstcome_domain::command::{
    AddressAdd, EmailCodeConfirm, EmailCodeRequest, SessionOpen, UserSignUp,
};
use firstcome_domain::email_code::CodePurpose;
use firstcome_domain::throttle::Device;
use firstcome_domain::{Action, Actor, AddressId, SessionId, UserId};
use firstcome_secrets::account::{self, Profile};
use firstcome_secrets::seal::DataKey;
use firstcome_services::mail::Template;
use tokio::sync::OnceCell;
use uuid::Uuid;

use super::code::{CodeScope, sealed_letter};
use super::credentials::{mailbox, read_email};
use super::tokens::{decided_session, tokens_of};
use crate::openapi::spec::KeyRule;
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::request::address::{clean_address, seal_address};
use crate::request::fields::Fields;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

static PASSWORD_HASH: OnceCell<String> = OnceCell::const_new();

routes! {
    with { tag: "bench", permission: UsersManage, budget: Purchase }

    /// Creates a customer with a random ID, a saved address and a session.
    create_bench_account { key: KeyRule::Unused, hidden: true } => create;
}

async fn create(call: Call) -> Result<ApiResponse, Problem> {
    let NewBenchAccount { address } = call.json()?;
    let mut fields = Fields::default();
    let address = clean_address(address, "/address", call.default_country(), &mut fields);
    fields.finish()?;
    let id = UserId::new(rand::random());
    let (email, index) = read_email(&call, &format!("{id}@bench.example")).await?;
    let propose = |action| call.propose_as(Actor::Anyone, &index.0, action);

    let (code, mac) = CodeScope::sign_up(index).draw(&call)?;
    let template = Template::SignUpCode { code: code.as_str().to_owned() };
    let (effect, letter) = sealed_letter(&call, &email, call.language(), template)?;
    let purpose = CodePurpose::SignUp;
    let proof = rand::random();
    let request = EmailCodeRequest { purpose, email: index, mac, effect, letter };
    propose(Action::EmailCodeRequest(request)).await?;
    propose(Action::EmailCodeConfirm(EmailCodeConfirm { email: index, mac, proof })).await?;

    let hash = || call.app.passwords.hash(format!("{:x}", rand::random::<u128>()));
    let hash = PASSWORD_HASH.get_or_try_init(hash).await?;
    let keys = &call.app.keys;
    let address_id = AddressId::new(Uuid::now_v7().as_u128());
    let key = DataKey::draw(keys, id)?;
    let profile = Profile { name: address.recipient.clone(), phone: address.phone.clone() };
    let account = account::seal(keys, &key, (&email, index), &profile, hash, call.language())?;
    let password_version = account.password_version;
    let body = seal_address(&key, &address, "/address")?;
    propose(Action::UserSignUp(UserSignUp {
        id,
        data_key: key.wrapped,
        account,
        proof,
        address: Some(AddressAdd { id: address_id, body, country: address.country_code() }),
        terms_version: None,
        mailbox: Some(mailbox(&call, &email)?),
    }))
    .await?;

    let open = SessionOpen {
        id: SessionId::new(Uuid::now_v7().as_u128()),
        user: id,
        password_version,
        refresh_key: call.ring()?.own.refresh.active.0,
        rehashed: None,
        device: Device::Unknown,
    };
    let reply = propose(Action::SessionOpen(open)).await?;
    let access_token = tokens_of(&call, decided_session(&reply)?)?.access_token;
    call.wrote(&BenchAccountBody { access_token, address_id: address_id.to_string() }, &reply)
}
