//! Identifies the customer whose personal data a request carries, and provides the key that encrypts
//! that data.

use firstcome_api_types::address::DeliveryAddress;
use firstcome_api_types::country::Country;
use firstcome_domain::command::NewCustomer;
use firstcome_domain::user::User;
use firstcome_domain::{UserId, View as _};
use firstcome_secrets::account;
use firstcome_secrets::external::ExternalName;
use firstcome_secrets::seal::DataKey;

use super::Call;
use crate::pipeline::bearer;
use crate::problem::Problem;
use crate::request::fields::Fields;

/// The customer whose personal data a request carries.
pub(crate) struct Customer {
    pub(crate) id: UserId,
    /// The customer's id (issuer and subject) at an external identity provider. Set only if the shop may
    /// not have stored it yet.
    pub(crate) name: Option<ExternalName>,
}

impl Customer {
    /// Returns the authenticated caller as a customer. For a first-time user from an external identity
    /// provider, the result includes their id at that provider, which is read from the token.
    pub(crate) fn caller(call: &Call) -> Result<Self, Problem> {
        let caller = call.caller()?;
        let token = || bearer::sent(&call.headers).ok().flatten();
        let name = || call.app.options.issuers.name_in(token()?);
        let name = if caller.is_new { name() } else { None };
        Ok(Self { id: caller.id, name })
    }

    /// Identifies the customer that a request acts for: either by the user `id` sent in `field`, or
    /// by their `subject` at an external token `issuer`. Fails unless exactly one of the two is
    /// given and valid. Does not check that the customer exists.
    pub(crate) fn named(
        call: &Call,
        (field, id): (&str, Option<&str>),
        issuer: Option<&str>,
        subject: Option<&str>,
    ) -> Result<Self, Problem> {
        match (id, subject) {
            (Some(id), None) if issuer.is_none() => {
                let invalid =
                    |_| Problem::field(format!("/{field}"), "invalid", "must be a usr_... id");
                Ok(Self { id: id.parse().map_err(invalid)?, name: None })
            }
            (None, Some(subject)) => {
                let name = call.app.options.issuers.customer(issuer, subject);
                let name = name.map_err(|(field, detail)| {
                    Problem::field(format!("/{field}"), "invalid", detail)
                })?;
                Ok(Self { id: name.id(), name: Some(name) })
            }
            _ => {
                let detail = format!("name the customer by {field} or by external_subject");
                Err(Problem::field(format!("/{field}"), "required", detail))
            }
        }
    }
}

impl Call {
    /// Returns the default country for addresses: the one in the shop's profile, or else the one in
    /// this node's settings.
    pub(crate) fn default_country(&self) -> Country {
        let of_shop = self.app.node.read(|rows| rows.shop().profile.country).ok().flatten();
        of_shop.and_then(|code| code.as_str().parse().ok()).unwrap_or(self.app.options.country)
    }

    /// Returns whether the shop's profile requires a phone number in addresses.
    pub(crate) fn requires_phone(&self) -> bool {
        self.app.node.read(|rows| rows.shop().profile.phone_required).unwrap_or(false)
    }

    /// Records an error in `fields` if the shop requires a phone number and `address` lacks one. `at`
    /// is the JSON pointer to the address in the request.
    pub(crate) fn check_phone(&self, address: &DeliveryAddress, at: &str, fields: &mut Fields) {
        if address.phone.trim().is_empty() && self.requires_phone() {
            fields.wrong(format!("{at}/phone"), "required", "is required");
        }
    }

    /// Returns the key that decrypts a user's personal data, or `None` if they have none. Reading this
    /// node's local state is enough, because the key is always stored before any data that it encrypts.
    pub(crate) fn data_key(&self, id: UserId) -> Result<Option<DataKey>, Problem> {
        let user = self.app.node.read(|rows| rows.get::<User>(id))?;
        Ok(DataKey::of(&self.app.keys, user.as_deref())?)
    }

    /// Returns the key that encrypts a customer's personal data, and creates one if the customer has
    /// none. A new key is stored with the next command that this request proposes, and so is a new
    /// user's id at their external identity provider: see [`Call::propose_sealed`].
    pub(crate) fn data_key_or_create(&self, customer: Customer) -> Result<DataKey, Problem> {
        let Customer { id, name } = customer;
        let keys = &self.app.keys;
        let user = self.app.node.read(|rows| rows.get::<User>(id))?;
        let known = DataKey::of(keys, user.as_deref())?;
        let name = if user.is_none_or(|user| user.external.is_none()) { name } else { None };
        let is_known = known.is_some() && name.is_none();
        let key = known.map_or_else(|| DataKey::draw(keys, id), Ok)?;
        if !is_known {
            let external = name.map(|name| account::seal_name(&key, &name)).transpose()?;
            let newcomer = NewCustomer { id, data_key: key.wrapped.clone(), external };
            *self.newcomer.lock() = Some(Box::new(newcomer));
        }
        Ok(key)
    }

    /// Returns the encryption key for the personal data of a user whom this request creates. Reuses the
    /// key if this request has already encrypted data for them, and otherwise creates one.
    pub(crate) fn key_of_newcomer(&self, id: UserId) -> Result<DataKey, Problem> {
        let data_key =
            self.newcomer.lock().as_ref().filter(|it| it.id == id).map(|it| it.data_key.clone());
        let drawn = DataKey::of(&self.app.keys, Some(&User { data_key, ..User::unknown(id) }))?;
        drawn.map_or_else(|| self.data_key_or_create(Customer { id, name: None }), Ok)
    }
}
