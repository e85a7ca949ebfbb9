//! Tokens of the buyers, signed beforehand so that signing is not measured.

use std::borrow::Cow;
use std::cell::Cell;
use std::sync::Arc;

use firstcome_api_types::bench::BenchAccountBody;
use firstcome_domain::{Role, UserId};
use firstcome_secrets::keys::Keys;
use firstcome_terminal::credentials::fresh_user;

use super::plan::Plan;

/// The purchase rate that tokens are signed in advance for. If a run is faster, further tokens are
/// signed on demand.
const TOKENS_PER_SECOND: u64 = 30_000;
/// The most tokens that are signed in advance. At about 250 bytes each, they take 125 MB.
const TOKENS_MAX: u64 = 500_000;
/// The most access tokens that are signed in advance for a draw, whose number of entrants is known. They
/// take up to 250 MB.
const ENTRANT_TOKENS_MAX: u64 = 1_000_000;
/// The lifetime of a buyer's token, which is longer than any run.
pub(super) const TOKEN_SECONDS: u64 = 6 * 3600;

/// Tokens of distinct customers, concatenated in a few strings.
pub(super) struct Tokens {
    keys: Arc<Keys>,
    buyer: fn() -> UserId,
    pools: Vec<Pool>,
    /// The real accounts to buy with. If set, they are used instead of the pre-signed tokens.
    accounts: Option<Vec<BenchAccountBody>>,
    next: Cell<usize>,
}

/// The tokens signed by one thread.
#[derive(Default)]
struct Pool {
    text: String,
    ends: Vec<usize>,
}

impl Tokens {
    /// Signs as many tokens as the plan is likely to use, on all cores.
    pub(super) fn mint(keys: &Arc<Keys>, plan: &Plan) -> Self {
        let seconds = (plan.warmup + plan.measured).as_secs() + 1;
        let wanted = seconds * plan.rate.unwrap_or(TOKENS_PER_SECOND);
        Self::mint_count(keys, plan, wanted.min(TOKENS_MAX))
    }

    /// Creates a supply that hands out the access tokens of `accounts` and signs no others.
    pub(super) fn of_accounts(
        keys: &Arc<Keys>,
        plan: &Plan,
        accounts: Vec<BenchAccountBody>,
    ) -> Self {
        Self { accounts: Some(accounts), ..Self::mint_count(keys, plan, 0) }
    }

    /// Signs the tokens of a draw's entrants.
    pub(super) fn of_entrants(keys: &Arc<Keys>, plan: &Plan, entrants: u64) -> Self {
        Self::mint_count(keys, plan, entrants.min(ENTRANT_TOKENS_MAX))
    }

    fn mint_count(keys: &Arc<Keys>, plan: &Plan, wanted: u64) -> Self {
        let wanted = usize::try_from(wanted).unwrap_or(0);
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        let buyer = if plan.random_buyers { || UserId::new(rand::random()) } else { fresh_user };
        let signer: &Keys = keys;
        let pools = std::thread::scope(|scope| {
            let share = wanted.div_ceil(threads);
            let started: Vec<_> = (0..threads)
                .map(|_| scope.spawn(move || Pool::mint(signer, buyer, share)))
                .collect();
            started.into_iter().map(|thread| thread.join().unwrap_or_default()).collect()
        });
        Self { keys: Arc::clone(keys), buyer, pools, accounts: None, next: Cell::new(0) }
    }

    /// Returns the next buyer's access token and saved address. If the benchmark uses real accounts,
    /// returns `None` once they run out. Otherwise there is no address, and tokens are signed on demand
    /// once the pre-signed ones are used up.
    pub(super) fn next(&self) -> Option<(Cow<'_, str>, Option<&str>)> {
        let mut at = self.next.replace(self.next.get() + 1);
        if let Some(accounts) = &self.accounts {
            let BenchAccountBody { access_token, address_id } = accounts.get(at)?;
            return Some((access_token.into(), Some(address_id)));
        }
        for pool in &self.pools {
            if let Some(token) = pool.get(at) {
                return Some((token.into(), None));
            }
            at = at.saturating_sub(pool.ends.len());
        }
        Some((self.keys.mint((self.buyer)(), Role::Customer, TOKEN_SECONDS).into(), None))
    }

    /// Returns whether the run needed more real accounts than were created.
    pub(super) fn is_used_up(&self) -> bool {
        self.accounts.as_ref().is_some_and(|accounts| self.next.get() > accounts.len())
    }

    /// Restarts at the first token, so that the next phase reuses the same buyers. Call it only while
    /// none of them has bought anything.
    pub(super) fn rewind(&self) {
        self.next.set(0);
    }
}

impl Pool {
    fn mint(keys: &Keys, buyer: fn() -> UserId, count: usize) -> Self {
        let mut pool = Self::default();
        for _ in 0..count {
            pool.text.push_str(&keys.mint(buyer(), Role::Customer, TOKEN_SECONDS));
            pool.ends.push(pool.text.len());
        }
        pool
    }

    fn get(&self, at: usize) -> Option<&str> {
        let begin = at.checked_sub(1).map_or(Some(0), |before| self.ends.get(before).copied())?;
        self.text.get(begin..*self.ends.get(at)?)
    }
}
