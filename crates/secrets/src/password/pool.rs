//! Hashes passwords with argon2id in a separate pool. A hash takes 19 MiB and tens of milliseconds of
//! CPU time. So logins may use at most half of the cores, and purchases have priority even on those.

use std::sync::Arc;
use std::time::{Duration, Instant};
use std::{fmt, thread};

use argon2::password_hash::phc::PasswordHash;
use argon2::password_hash::{self, PasswordHasher as _, PasswordVerifier as _};
use argon2::{ARGON2ID_IDENT, Algorithm, Argon2, Params, Version};
use parking_lot::Mutex;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;
use rand::TryRng as _;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};

use super::retry::Retries;

const MEMORY_KIB: u32 = 19_456;
const PASSES: u32 = 2;
const LANES: u32 = 1;
const HASH_BYTES: usize = 32;
const SALT_BYTES: usize = 16;

/// The nice value of password-hashing threads. When CPU time is scarce, such a thread gets a third as
/// much as a thread that handles purchases.
#[cfg(target_os = "linux")]
const NICENESS: i32 = 5;

/// How many passwords may wait, in addition to those being hashed.
const QUEUE: usize = 64;
/// The longest time that a password may wait in the queue to be hashed.
const WAIT_MAX: Duration = Duration::from_secs(1);

/// The hash that a password is verified against when there is no account. Its salt and hash are zeros,
/// but it has the current parameters, so verifying costs as much as for a real hash.
const DUMMY: &str = "$argon2id$v=19$m=19456,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA\
                     $AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

/// Why a password was not hashed or verified.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum HashError {
    /// The queue is full, or the wait was too long.
    #[error("too many passwords are being hashed")]
    Busy {
        /// How many seconds the client should wait before retrying.
        retry_after_seconds: u32,
    },
    /// The stored hash is damaged, or hashing failed. The cause was logged.
    #[error("cannot hash or verify a password")]
    Failed,
}

/// The result of verifying a password.
#[derive(PartialEq, Eq, Debug)]
pub struct Verified {
    /// Whether the password is correct.
    pub ok: bool,
    /// A new hash to store, if the password is correct and its old hash has outdated parameters.
    pub rehashed: Option<String>,
}

/// Hashes and verifies passwords, a few at a time.
#[derive(Debug)]
pub struct PasswordPool {
    size: usize,
    /// The memory that a new hash takes, in KiB.
    memory_kib: u32,
    /// One permit for each password that is being hashed or waiting.
    places: Arc<Semaphore>,
    /// One permit for each password that is being hashed.
    slots: Arc<Semaphore>,
    retries: Mutex<Retries>,
}

impl Default for PasswordPool {
    /// Creates a pool that hashes as many passwords at once as half of this machine's cores, and at
    /// least one.
    fn default() -> Self {
        let cores = thread::available_parallelism().map_or(1, usize::from);
        Self::with_slots((cores / 2).max(1))
    }
}

impl PasswordPool {
    /// Creates a pool whose hashes cost almost nothing, and so protect nothing. Only tests use it.
    pub fn weak() -> Self {
        Self { memory_kib: Params::MIN_M_COST, ..Self::default() }
    }

    fn with_slots(slots: usize) -> Self {
        Self {
            size: slots,
            memory_kib: MEMORY_KIB,
            places: Arc::new(Semaphore::new(slots + QUEUE)),
            slots: Arc::new(Semaphore::new(slots)),
            retries: Mutex::default(),
        }
    }

    /// Waits for all hashing slots, and holds them until the permit is dropped. Tests use this to
    /// simulate a busy node.
    pub async fn occupy(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.slots).acquire_many_owned(u32::try_from(self.size).ok()?).await.ok()
    }

    /// Registers a gauge that counts the passwords that are being hashed or waiting for it.
    pub fn register_metrics(&self, registry: &mut Registry) {
        let taken = (self.size + QUEUE).saturating_sub(self.places.available_permits());
        let help = "Passwords that are being hashed, or wait for it";
        registry.register("password_hashes", help, ConstGauge::new(taken));
    }

    /// Hashes a password with a new salt on a worker thread, and returns the hash as a PHC string.
    /// Fails if the pool is overloaded.
    pub async fn hash(
        &self,
        password: impl AsRef<str> + Send + 'static,
    ) -> Result<String, HashError> {
        let memory_kib = self.memory_kib;
        self.run(move || hash(password.as_ref(), memory_kib))
            .await?
            .map_err(|failed| internal(&failed))
    }

    /// Verifies a password against a PHC string, or, if there is none, against a dummy hash, so
    /// that an unknown address takes as long as a known one.
    pub async fn verify(
        &self,
        password: impl AsRef<str> + Send + 'static,
        phc: Option<String>,
    ) -> Result<Verified, HashError> {
        let memory_kib = self.memory_kib;
        self.run(move || verify(password.as_ref(), phc.as_deref(), memory_kib))
            .await?
            .map_err(|bad| internal(&bad))
    }

    /// Waits for a free hashing slot, runs `work` on a new low-priority thread, and returns its
    /// result. Fails if the pool is overloaded. The slot stays taken until `work` ends, even if the
    /// caller stops waiting.
    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, HashError> {
        let (place, slot) = self.enter().await?;
        let (done, result) = oneshot::channel();
        let began = Instant::now();
        // Use a dedicated thread, because a thread cannot raise its priority again once it is lowered.
        let running = thread::Builder::new().name("password".to_owned()).spawn(move || {
            give_way();
            let worked = work();
            drop((slot, place));
            drop(done.send(worked));
        });
        running.map_err(|error| internal(&error))?;
        let worked = result.await.map_err(|failed| internal(&failed))?;
        self.retries.lock().record(began.elapsed(), self.size);
        Ok(worked)
    }

    async fn enter(&self) -> Result<(OwnedSemaphorePermit, OwnedSemaphorePermit), HashError> {
        let busy = || HashError::Busy { retry_after_seconds: self.retries.lock().book() };
        let place = Arc::clone(&self.places).try_acquire_owned().map_err(|_| busy())?;
        let slot = Arc::clone(&self.slots).acquire_owned();
        match tokio::time::timeout(WAIT_MAX, slot).await {
            Ok(Ok(slot)) => Ok((place, slot)),
            Ok(Err(_)) | Err(_) => Err(busy()),
        }
    }
}

/// Lowers the priority of this thread, so that a burst of logins does not hold up purchases.
fn give_way() {
    // Linux only: elsewhere, `nice` would lower the priority of the whole process.
    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::process::nice(NICENESS) {
        tracing::debug!(%error, "passwords are hashed at the usual priority");
    }
}

fn internal(error: &impl fmt::Display) -> HashError {
    tracing::error!(%error, "cannot hash or verify a password");
    HashError::Failed
}

fn argon2(memory_kib: u32) -> Result<Argon2<'static>, password_hash::Error> {
    let params = Params::new(memory_kib, PASSES, LANES, Some(HASH_BYTES))?;
    Ok(Argon2::new(Algorithm::Argon2id, Version::V0x13, params))
}

fn hash(password: &str, memory_kib: u32) -> Result<String, password_hash::Error> {
    let mut salt = [0; SALT_BYTES];
    let drawn = rand::rngs::SysRng.try_fill_bytes(&mut salt);
    drawn.map_err(|_| password_hash::Error::RngFailure)?;
    Ok(argon2(memory_kib)?.hash_password_with_salt(password.as_bytes(), &salt)?.to_string())
}

fn verify(
    password: &str,
    phc: Option<&str>,
    memory_kib: u32,
) -> Result<Verified, password_hash::Error> {
    let found = PasswordHash::new(phc.unwrap_or(DUMMY))?;
    if found.hash.is_none() {
        return Err(password_hash::Error::EncodingInvalid);
    }
    let argon2 = argon2(memory_kib)?;
    let is_same = match argon2.verify_password(password.as_bytes(), &found) {
        Ok(()) => true,
        Err(password_hash::Error::PasswordInvalid) => false,
        Err(bad) => return Err(bad),
    };
    let is_current = found.algorithm == ARGON2ID_IDENT
        && found.version == Some(Version::V0x13.into())
        && Params::try_from(&found)? == *argon2.params();
    let ok = phc.is_some() && is_same;
    let rehashed = (ok && !is_current).then(|| hash(password, memory_kib)).transpose()?;
    Ok(Verified { ok, rehashed })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::mpsc;

    use super::*;

    fn password(text: &str) -> String {
        text.to_owned()
    }

    fn verified(text: &str, phc: &str) -> Verified {
        verify(&password(text), Some(phc), MEMORY_KIB).unwrap()
    }

    const CURRENT: Verified = Verified { ok: true, rehashed: None };
    const WRONG: Verified = Verified { ok: false, rehashed: None };

    #[tokio::test]
    async fn a_password_hash_verifies_the_correct_password_and_rejects_near_misses() {
        let pool = PasswordPool::default();
        let phc = pool.hash(password("vXq9-kfz")).await.unwrap();
        let head = format!("$argon2id$v=19$m={MEMORY_KIB},t={PASSES},p={LANES}$");
        assert!(phc.starts_with(&head), "{phc}");
        let again = pool.hash(password("vXq9-kfz")).await.unwrap();
        assert_ne!(phc, again, "each has a salt of its own");
        let verified = |text: &str, phc: &str| pool.verify(password(text), Some(phc.to_owned()));
        assert_eq!(verified("vXq9-kfz", &phc).await.unwrap(), CURRENT);
        for wrong in ["vXq9-kf", "vXq9-kfz ", "VXq9-kfz", "", "vXq9-kfz\0"] {
            assert_eq!(verified(wrong, &phc).await.unwrap(), WRONG, "{wrong:?}");
        }
    }

    #[tokio::test]
    async fn verifying_without_an_account_costs_as_much_as_a_real_hash_and_always_fails() {
        let dummy = PasswordHash::new(DUMMY).unwrap();
        let made = hash(&password("vXq9-kfz"), MEMORY_KIB).unwrap();
        let made = PasswordHash::new(&made).unwrap();
        assert_eq!(Params::try_from(&dummy).unwrap(), Params::try_from(&made).unwrap());
        assert_eq!((dummy.algorithm, dummy.version), (made.algorithm, made.version));
        let bytes = |hash: &PasswordHash| {
            let salt = hash.salt.unwrap();
            (salt.len(), hash.hash.unwrap().len())
        };
        assert_eq!(bytes(&dummy), bytes(&made));
        let verified = PasswordPool::default().verify(password("vXq9-kfz"), None).await.unwrap();
        assert_eq!(verified, WRONG);
    }

    #[test]
    fn a_password_hash_with_outdated_argon2_parameters_is_rehashed_on_verification() {
        for (algorithm, version, memory, passes, lanes, bytes) in [
            (Algorithm::Argon2id, Version::V0x13, 8, PASSES, LANES, HASH_BYTES),
            (Algorithm::Argon2id, Version::V0x13, MEMORY_KIB, 1, LANES, HASH_BYTES),
            (Algorithm::Argon2id, Version::V0x13, MEMORY_KIB, PASSES, 2, HASH_BYTES),
            (Algorithm::Argon2id, Version::V0x13, MEMORY_KIB, PASSES, LANES, 16),
            (Algorithm::Argon2id, Version::V0x10, MEMORY_KIB, PASSES, LANES, HASH_BYTES),
            (Algorithm::Argon2i, Version::V0x13, MEMORY_KIB, PASSES, LANES, HASH_BYTES),
        ] {
            let params = Params::new(memory, passes, lanes, Some(bytes)).unwrap();
            let old = Argon2::new(algorithm, version, params);
            let phc =
                old.hash_password_with_salt(b"vXq9-kfz", &[7; SALT_BYTES]).unwrap().to_string();
            let right = verified("vXq9-kfz", &phc);
            let rehashed = right.rehashed.filter(|_| right.ok).expect("another hash");
            assert_eq!(verified("vXq9-kfz", &rehashed), CURRENT, "{phc}");
            assert_eq!(verified("vXq9-kfy", &phc), WRONG, "{phc}");
        }
        assert_eq!(
            verified("vXq9-kfz", &hash(&password("vXq9-kfz"), MEMORY_KIB).unwrap()),
            CURRENT
        );
    }

    #[tokio::test]
    async fn a_malformed_hash_is_an_internal_error() {
        let pool = PasswordPool::default();
        for phc in [
            "",
            "x",
            "$",
            "plaintext",
            "$2b$12$abcdefghijklmnopqrstuv",
            "$scrypt$ln=16,r=8,p=1$aM15713r3Xsvxbi31lqr1Q$nFNh2CVHVjNldFVKDHDlm4",
            "$argon2id$v=19$m=19456,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA",
            "$argon2id$v=19$m=0,t=0,p=0$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAA",
            "$argon2id$v=19$m=x,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAA",
            "$argon2id$v=99$m=8,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAA",
        ] {
            let problem =
                pool.verify(password("vXq9-kfz"), Some(phc.to_owned())).await.unwrap_err();
            assert_eq!(problem, HashError::Failed, "{phc}");
        }
    }

    /// Time is paused: it moves only when nothing else can.
    #[tokio::test(start_paused = true)]
    async fn a_full_hashing_queue_refuses_new_work_at_once_with_a_retry_delay() {
        let pool = Arc::new(PasswordPool::with_slots(2));
        let running = [pool.enter().await.unwrap(), pool.enter().await.unwrap()];
        let waiting: Vec<_> = (0..QUEUE)
            .map(|_| {
                let pool = Arc::clone(&pool);
                tokio::spawn(async move { pool.verify(password("vXq9-kfz"), None).await })
            })
            .collect();
        // Yields often enough for each task to join the queue; nothing else can happen meanwhile.
        for _ in 0..QUEUE {
            tokio::task::yield_now().await;
        }
        assert_eq!(pool.places.available_permits(), 0);
        let start = tokio::time::Instant::now();
        let mut waits = BTreeSet::new();
        for _ in 0..100 {
            let full = pool.hash(password("vXq9-kfz")).await.unwrap_err();
            let HashError::Busy { retry_after_seconds } = full else { panic!("{full}") };
            waits.insert(retry_after_seconds);
        }
        assert_eq!(start.elapsed(), Duration::ZERO, "a full queue is refused at once");
        assert!(waits.into_iter().eq(1..=3), "retries are spread out");
        for waited in waiting {
            assert!(matches!(waited.await.unwrap(), Err(HashError::Busy { .. })));
        }
        assert_eq!(start.elapsed(), WAIT_MAX, "and a place in it is kept for a second");
        drop(running);
        assert_eq!(pool.run(|| 7).await.unwrap(), 7);
        assert_eq!(pool.places.available_permits(), 2 + QUEUE);
    }

    #[tokio::test]
    async fn a_canceled_request_keeps_its_pool_slot_until_its_hashing_job_finishes() {
        let pool = Arc::new(PasswordPool::with_slots(1));
        let (started, has_started) = oneshot::channel();
        let (end, may_end) = mpsc::channel::<()>();
        let working = tokio::spawn({
            let pool = Arc::clone(&pool);
            async move {
                pool.run(move || {
                    started.send(()).unwrap();
                    may_end.recv().unwrap();
                })
                .await
            }
        });
        has_started.await.unwrap();
        working.abort();
        assert!(working.await.unwrap_err().is_cancelled());
        assert_eq!(pool.slots.available_permits(), 0);
        end.send(()).unwrap();
        drop(pool.enter().await.unwrap());
        assert_eq!(pool.run(|| 7).await.unwrap(), 7);
    }

    #[tokio::test]
    async fn a_job_that_panics_releases_its_slot_in_the_hashing_pool() {
        let pool = PasswordPool::with_slots(1);
        let panicked = pool.run(|| panic!("as the test wants")).await.unwrap_err();
        assert_eq!(panicked, HashError::Failed);
        assert_eq!(pool.run(|| 7).await.unwrap(), 7);
    }
}
