//! Mail to customers: letters in two languages, to an SMTP server or into files.
//!
//! A mail belongs to an effect, and its `Message-ID` is made of the effect's id, so that a mail
//! that is sent twice, because nobody knows whether it arrived, can be told as one. An error says
//! whether another attempt makes sense and whether others would fail as well; a breaker keeps mail
//! away from a server that does not work. Neither an error nor a log line holds an address or a value.
//!
//! - `options`: what the settings say; `letter`: what mails say
//! - `file`, `smtp`: the transports; `error`: why a mail was not sent
//! - `reply`, `suspects`: whether a refusal concerns one mail or all
//! - `throttle`: how many are sent at once; `alarms`: when an operator is needed
//!
//! Not here: which mail is sent when, and again when (the effects of the domain and their worker).

pub mod alarms;
mod error;
mod file;
mod letter;
mod options;
mod reply;
mod smtp;
mod suspects;
mod throttle;
mod worker;

use std::path::Path;
use std::time::Duration;

use idna::domain_to_ascii;
use lettre::message::header::{HeaderName, HeaderValue};
use lettre::message::{Mailbox, MultiPart};
use lettre::{Address, Message};
use parking_lot::Mutex;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;
use tokio::time::Instant;

pub(crate) use self::error::MailError;
pub use self::error::MailSetupError;
use self::file::FileTransport;
pub(crate) use self::letter::OrderNews;
pub use self::letter::{Letter, Template};
pub use self::options::{
    InvalidText, MailOptions, MailTransport, ResetUrl, Sender, ShopName, SmtpOptions, SmtpTls,
};
use self::smtp::SmtpTransport;
use self::suspects::Suspects;
use self::throttle::Throttle;
pub use self::worker::MailWorker;
use crate::outbound::breaker::{Attempt, Breaker, BreakerState, BreakerView, Verdict};

/// The first pause of a hold.
const PAUSE_MIN: Duration = Duration::from_secs(2);
/// The longest one. With its jitter and a probe that times out, there is an attempt every 30 s.
const PAUSE_MAX: Duration = Duration::from_secs(15);

/// Sends letters.
pub struct Mailer {
    options: MailOptions,
    transport: Transport,
    breaker: Mutex<Breaker>,
    throttle: Mutex<Throttle>,
    suspects: Mutex<Suspects>,
}

/// How much a mailer takes now.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Capacity {
    /// This many mails at once.
    Connections(usize),
    /// One, to see whether a hold can end.
    Probe,
    /// Nothing.
    Held,
}

/// An attempt that the throttle counts until it is dropped.
struct InFlight<'m>(&'m Mutex<Throttle>);

impl<'m> InFlight<'m> {
    fn begin(throttle: &'m Mutex<Throttle>) -> Self {
        throttle.lock().begin();
        Self(throttle)
    }
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        self.0.lock().end();
    }
}

impl std::fmt::Debug for Mailer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Mailer")
    }
}

enum Transport {
    File(FileTransport),
    Smtp(SmtpTransport),
}

impl Mailer {
    /// How long a connection waits for the next mail. Servers close a silent one after five minutes,
    /// some sooner.
    pub const IDLE_TIME: Duration = Duration::from_secs(30);

    /// Reads the files that the settings name. Mail that goes into files goes to `data_dir`.
    pub fn new(options: &MailOptions, data_dir: &Path) -> Result<Self, MailSetupError> {
        if let Some((key, what)) = options.contradiction() {
            return Err(MailSetupError::Contradiction { key, what });
        }
        let domain = options.from.mailbox.email.domain();
        let transport = match options.transport {
            MailTransport::File => Transport::File(FileTransport::new(data_dir)),
            MailTransport::Smtp => Transport::Smtp(SmtpTransport::new(&options.smtp, domain)?),
        };
        Ok(Self {
            options: options.clone(),
            transport,
            breaker: Mutex::new(Breaker::pausing_between(PAUSE_MIN, PAUSE_MAX)),
            throttle: Mutex::new(Throttle::new(options.connections.try_into().unwrap_or(1))),
            suspects: Mutex::default(),
        })
    }

    /// How much may be sent now. The caller keeps to it.
    pub(crate) fn capacity(&self) -> Capacity {
        match self.breaker() {
            BreakerView { state: BreakerState::Closed, .. } => {
                Capacity::Connections(self.throttle.lock().allowed(Instant::now()))
            }
            BreakerView { retry_in: Some(Duration::ZERO), .. } => Capacity::Probe,
            BreakerView { .. } => Capacity::Held,
        }
    }

    /// Sends the letter of an effect, or says why not. Another attempt is the same mail.
    pub async fn send(&self, effect: &str, letter: &Letter) -> Result<(), MailError> {
        let message = self.message(effect, letter)?;
        let attempt = Attempt::begin(&self.breaker).map_err(MailError::breaker_open)?;
        let (_in_flight, began) = (InFlight::begin(&self.throttle), Instant::now());
        let sent = match &self.transport {
            Transport::File(folder) => {
                let written = folder.send(effect, message.formatted()).await;
                written.map_err(|error| MailError::server("disk").with_detail(&error))
            }
            Transport::Smtp(server) => server.send(message.envelope(), &message.formatted()).await,
        };
        let now = Instant::now();
        let Err(error) = sent else {
            self.suspects.lock().accepted(effect, began);
            self.throttle.lock().accepted(now);
            attempt.end(Verdict::Works);
            return Ok(());
        };
        let mut error = self.suspects.lock().failed(effect, error, now);
        if error.is_overload && self.throttle.lock().back_off(now) {
            error.retry_in = Some(Duration::ZERO);
        } else {
            attempt.end(error.verdict());
        }
        Err(error)
    }

    /// Closes the connections that have waited for this long.
    pub(crate) fn close_idle(&self, time: Duration) {
        if let Transport::Smtp(server) = &self.transport {
            server.close_idle(time);
        }
    }

    /// Whether mail is held back.
    pub fn breaker(&self) -> BreakerView {
        self.breaker.lock().view(Instant::now())
    }

    /// Adds the same for monitoring.
    pub fn register_metrics(&self, registry: &mut Registry) {
        let view = self.breaker();
        let held_back = ConstGauge::new(u32::from(view.state != BreakerState::Closed));
        registry.register("mail_held_back", "1 while mail is held back after failures", held_back);
        let failures = ConstGauge::new(view.failures);
        registry.register("mail_failures", "Failed attempts to send mail in a row", failures);
        let allowed = self.throttle.lock().allowed(Instant::now());
        let allowed = ConstGauge::new(u32::try_from(allowed).unwrap_or(u32::MAX));
        registry.register("mail_connections", "Mails that may be sent at once now", allowed);
    }

    /// A letter as it goes over the wire.
    fn message(&self, effect: &str, letter: &Letter) -> Result<Message, MailError> {
        // It becomes the name of a file and part of a header.
        if effect.is_empty()
            || !effect.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
        {
            return Err(MailError::refused("effect_invalid"));
        }
        let recipient =
            address(&letter.recipient).ok_or(MailError::refused("recipient_invalid"))?;
        let rendered = letter::render(letter, &self.options);
        let from = &self.options.from.mailbox;
        Message::builder()
            .from(from.clone())
            .to(Mailbox::new(None, recipient))
            .subject(rendered.subject)
            .message_id(Some(format!("<{effect}@{}>", from.email.domain())))
            .raw_header(HeaderValue::new(
                HeaderName::new_from_ascii_str("Auto-Submitted"),
                "auto-generated".to_owned(),
            ))
            .multipart(MultiPart::alternative_plain_html(rendered.text, rendered.html))
            .map_err(|_| MailError::refused("recipient_invalid"))
    }
}

/// An address with its domain in ASCII, as every server takes it.
fn address(text: &str) -> Option<Address> {
    let (user, domain) = text.rsplit_once('@')?;
    Address::new(user, domain_to_ascii(domain).ok()?).ok()
}

#[cfg(test)]
mod tests;
