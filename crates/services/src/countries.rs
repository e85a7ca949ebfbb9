//! The leader adds an unencrypted country to the shipping addresses that were stored without one at
//! feature level 1. The state machine needs the country to compute the shipping fee, and cannot decrypt
//! an address.

use firstcome_api_types::address::DeliveryAddress;
use firstcome_domain::address::row::{Address, AddressesWithoutCountry};
use firstcome_domain::command::CountriesFill;
use firstcome_domain::user::User;
use firstcome_domain::value::{CountryCode, Sealed};
use firstcome_domain::waitlist::row::{WaitingWithoutCountry, WaitlistEntry};
use firstcome_domain::{Action, AddressId, UserId, View as _, WaitlistEntryId};
use firstcome_raft::Node;
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::keys::Keys;
use firstcome_secrets::seal::DataKey;
use firstcome_storage::query::ReadView;

use crate::leader_job::{JobError, LeaderJob, Progress, propose};

/// The country of a damaged address: a code that ISO 3166-1 assigns to no country.
const UNKNOWN: &str = "ZZ";

/// A leader job that adds the unencrypted country to shipping addresses that were stored without one,
/// one batch at a time.
pub(crate) struct FillCountries(pub(crate) KeyLoader);

impl LeaderJob for FillCountries {
    const NAME: &'static str = "countries";

    async fn step(&mut self, node: &Node) -> Result<Progress, JobError> {
        let Self(keyring) = self;
        // Reload the keyring first, because another node may have rotated the key that decrypts these
        // addresses.
        if keyring.follow().is_err() {
            return Ok(Progress::Idle);
        }
        let batch = node.read(|rows| next_batch(rows, &keyring.keys()))?;
        if batch == CountriesFill::default() {
            return Ok(Progress::Idle);
        }
        propose(node, Action::CountriesFill(batch)).await?;
        Ok(Progress::More)
    }
}

fn next_batch(rows: &ReadView, keys: &Keys) -> CountriesFill {
    let country = |owner: UserId, sealed: &Sealed| {
        // Skip the row for now if its data key cannot be unwrapped:
        // the key may be missing only on this node.
        let key = DataKey::of(keys, rows.get::<User>(owner).as_deref()).ok()?;
        let address = key.and_then(|key| key.open_address::<DeliveryAddress>(sealed));
        CountryCode::new(address.and_then(|it| it.country).as_deref().unwrap_or(UNKNOWN))
    };
    let most = CountriesFill::ROWS_MAX;
    let key = |bits| (UserId::new(bits), AddressId::new(bits));
    let addresses = rows.scan::<AddressesWithoutCountry>(key(0), key(u128::MAX), most);
    let addresses = addresses.into_iter().filter_map(|key| {
        let row = rows.get::<Address>(key)?;
        Some((key, row.row.version, country(row.customer, &row.body)?))
    });
    let first = WaitlistEntryId::new(0);
    let last = WaitlistEntryId::new(u128::MAX);
    let entries = rows.scan::<WaitingWithoutCountry>(first, last, most);
    let entries = entries.into_iter().filter_map(|id| {
        let row = rows.get::<WaitlistEntry>(id)?;
        Some((id, row.row.version, country(row.customer, row.address.as_ref()?)?))
    });
    CountriesFill { addresses: addresses.collect(), entries: entries.collect() }
}
