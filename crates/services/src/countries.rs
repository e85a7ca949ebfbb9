//! The leader fills in the countries of addresses that were sealed at feature level 1. Rules need them
//! for the shipping fee, and cannot open an address.

use std::time::Duration;

use firstcome_api_types::address::DeliveryAddress;
use firstcome_domain::address::row::{Address, AddressesWithoutCountry};
use firstcome_domain::command::CountriesFill;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::user::User;
use firstcome_domain::value::{CountryCode, Sealed};
use firstcome_domain::waitlist::row::{WaitingWithoutCountry, WaitlistEntry};
use firstcome_domain::{Action, AddressId, Command, Outcome, UserId, View as _, WaitlistEntryId};
use firstcome_raft::Node;
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::keys::Keys;
use firstcome_secrets::seal::DataKey;
use firstcome_storage::query::ReadView;

/// How often the leader looks for such addresses.
const PERIOD: Duration = Duration::from_secs(1);
/// The pause between two batches, which leaves room in the log for purchases.
const PAUSE: Duration = Duration::from_millis(20);
/// The country of a damaged address: a code that ISO 3166-1 assigns to no country.
const UNKNOWN: &str = "ZZ";

/// Backfills the country codes of stored addresses in batches, while this node is the leader. Never
/// returns.
pub async fn fill_countries(node: Node, keyring: KeyLoader) {
    loop {
        let is_ready = node.is_leader() && keyring.follow().is_ok();
        let batch = is_ready.then(|| node.read(|rows| next_batch(rows, &keyring.keys())).ok());
        let batch = batch.flatten().filter(|batch| *batch != CountriesFill::default());
        let mut pause = PERIOD;
        if let Some(batch) = batch {
            let action = Action::CountriesFill(batch);
            match node.propose(Command::by_node(action)).await.map(|reply| reply.outcome) {
                Ok(Outcome::Done(_)) => pause = PAUSE,
                other => tracing::warn!(?other, "countries of addresses were not filled in"),
            }
        }
        tokio::time::sleep(pause).await;
    }
}

fn next_batch(rows: &ReadView, keys: &Keys) -> CountriesFill {
    if rows.level() < Level::SECOND {
        return CountriesFill::default();
    }
    let country = |owner: UserId, sealed: &Sealed| {
        // A key that does not open may be missing on this node alone, so its rows wait.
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
