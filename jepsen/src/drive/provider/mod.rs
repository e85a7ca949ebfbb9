//! A mock payment provider with the API of Toss Payments. Until it is healed, a fifth of its
//! responses are late, errors or missing.

pub mod other_shop;
mod toss;

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use serde_json::json;

use self::toss::{ProviderRequest, Toss};
use crate::record::payment::Charge;
use crate::seed::Seed;

/// How long a late answer takes: enough for a node to die meanwhile.
const LATE: Duration = Duration::from_millis(500);

/// A provider that runs until this process ends.
#[derive(Debug)]
pub struct Provider {
    address: SocketAddr,
    state: Arc<Mutex<ProviderState>>,
}

struct ProviderState {
    chooser: Option<Chooser>,
    toss: Toss,
    seed: Seed,
    is_healed: bool,
}

impl std::fmt::Debug for ProviderState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.toss.fmt(f)
    }
}

/// Chooses the fault of a request from its path, before the request takes effect.
pub type Chooser = Arc<dyn Fn(&str) -> Option<Fault> + Send + Sync>;

/// A snapshot of the provider's state.
#[derive(Clone, Debug)]
pub struct Books(Toss);

/// What goes wrong with a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fault {
    /// The connection is closed before the request takes effect.
    LostRequest,
    /// The connection is closed after the request takes effect.
    LostAnswer,
    /// The request takes effect, but gets status 500.
    Error,
    /// Its response is delayed.
    Late,
}

impl Provider {
    /// Starts a provider on loopback. With `has_late_outcomes`, some confirmations take up to 30 s,
    /// and some refunds fail after they were accepted.
    pub fn start(seed: Seed, has_late_outcomes: bool) -> anyhow::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let address = listener.local_addr()?;
        let toss = Toss::new(has_late_outcomes);
        let state =
            Arc::new(Mutex::new(ProviderState { chooser: None, toss, seed, is_healed: false }));
        let shared = Arc::clone(&state);
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let state = Arc::clone(&shared);
                // Ignore I/O errors: a node that is killed drops its connection.
                thread::spawn(move || serve(stream, &state).unwrap_or_default());
            }
        });
        Ok(Self { address, state })
    }

    /// Writes the secret to `dir`, and returns the settings that connect a node to this provider.
    pub fn settings(&self, dir: &Path) -> anyhow::Result<Vec<String>> {
        let place = dir.join("toss.key");
        let mut file =
            std::fs::File::options().write(true).create_new(true).mode(0o600).open(&place)?;
        file.write_all(b"test_sk_jepsen")?;
        Ok(vec![
            format!("payments.toss.url=http://{}", self.address),
            format!("payments.toss.secret_file={}", place.display()),
            "payments.toss.client_key=test_ck_jepsen".to_owned(),
        ])
    }

    /// Answers every request from now on, so that the nodes' backoff does not drag out the run.
    pub fn heal(&self) {
        locked(&self.state).is_healed = true;
    }

    /// Returns its URL.
    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Lets `chooser` pick the faults of all further requests, in place of the seed.
    pub fn set_chooser(&self, chooser: Option<Chooser>) {
        locked(&self.state).chooser = chooser;
    }

    /// Returns a snapshot of the provider's state.
    pub fn books(&self) -> Books {
        Books(locked(&self.state).toss.clone())
    }

    /// Restores an earlier snapshot, so that a run can be repeated from there.
    pub fn set_books(&self, books: Books) {
        locked(&self.state).toss = books.0;
    }

    /// Waits until no confirmation and no refund is in progress.
    pub fn wait_until_idle(&self) {
        let until = locked(&self.state).toss.busy_until();
        thread::sleep(until.map_or_default(time_until));
    }

    /// Returns the outcome of each payment confirmation, with its refunds.
    pub fn charges(&self) -> Vec<Charge> {
        locked(&self.state).toss.charges(Instant::now())
    }
}

fn time_until(at: Instant) -> Duration {
    at.saturating_duration_since(Instant::now())
}

fn locked(state: &Mutex<ProviderState>) -> MutexGuard<'_, ProviderState> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

fn serve(stream: TcpStream, state: &Mutex<ProviderState>) -> std::io::Result<()> {
    let mut reader = BufReader::new(stream);
    let Some(request) = read(&mut reader)? else { return Ok(()) };
    let chooser = locked(state).chooser.clone();
    let fault = match chooser {
        Some(choose) => choose(&request.path),
        None => locked(state).fault(),
    };
    if fault == Some(Fault::LostRequest) {
        return Ok(());
    }
    let answered = locked(state).toss.answer(&request, Instant::now());
    let (status, body) = match fault {
        Some(Fault::LostAnswer) => return Ok(()),
        Some(Fault::Error) => (500, json!({"code": "FAILED_INTERNAL_SYSTEM_PROCESSING"})),
        _ => (answered.status, answered.body),
    };
    thread::sleep(time_until(answered.at));
    if fault == Some(Fault::Late) {
        thread::sleep(LATE);
    }
    let body = body.to_string();
    let head =
        format!("HTTP/1.1 {status} -\r\nconnection: close\r\ncontent-length: {}", body.len());
    write!(reader.get_mut(), "{head}\r\n\r\n{body}")
}

fn read(reader: &mut BufReader<TcpStream>) -> std::io::Result<Option<ProviderRequest>> {
    let mut line = String::new();
    reader.read_line(&mut line)?;
    let mut words = line.split(' ').map(str::to_owned);
    let (Some(method), Some(path)) = (words.next(), words.next()) else { return Ok(None) };
    let mut length = 0;
    let mut key = None;
    loop {
        line.clear();
        reader.read_line(&mut line)?;
        let Some((name, value)) = line.trim_end().split_once(": ") else { break };
        match name.to_ascii_lowercase().as_str() {
            "content-length" => length = value.parse().unwrap_or_default(),
            "idempotency-key" => key = Some(value.to_owned()),
            _ => {}
        }
    }
    let mut body = Vec::new();
    reader.take(length).read_to_end(&mut body)?;
    let body = serde_json::from_slice(&body).unwrap_or_default();
    Ok(Some(ProviderRequest { method, path, key, body }))
}

impl ProviderState {
    fn fault(&mut self) -> Option<Fault> {
        match self.seed.below(20) {
            _ if self.is_healed => None,
            0 => Some(Fault::LostRequest),
            1 => Some(Fault::LostAnswer),
            2 => Some(Fault::Error),
            3 => Some(Fault::Late),
            _ => None,
        }
    }
}
