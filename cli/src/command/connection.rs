//! `firstcome connection ...`: the payment providers, the mail relay and the bucket for backups.

use std::io::{self, IsTerminal as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use firstcome_api_types::code::Code;
use firstcome_api_types::connection::{ConnectionBody, ConnectionChange, ConnectionTestBody};
use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_api_types::password::Password;
use firstcome_domain::Role;
use firstcome_input::secret;
use firstcome_terminal::client::{Client, Remote, print, show};
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::{self, Format, cells, table_of};
use serde_json::Value;

use crate::password;

/// The request timeout. A node may wait 90 s for the external service before it responds.
const RESPONSE_TIME: Duration = Duration::from_secs(95);
const NAMES: [&str; 5] = ["stripe", "toss", "smtp", "external", "backup"];

/// The time between two attempts to move to a new account. Each tests the new keys at the provider.
const OPEN_PAYMENTS_PAUSE: Duration = Duration::from_secs(10);

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  sudo firstcome connection set stripe           asks for the keys
  sudo firstcome connection set stripe --client-key pk_live_51Hq --secret-file stripe.key
  sudo firstcome connection set stripe --methods automatic     also PayPal, Klarna and others
  sudo firstcome connection set smtp --host smtp.example.com --user shop --from shop@shop.example
  sudo firstcome connection set backup --bucket-url https://s3.eu-west-1.amazonaws.com/BUCKET/shop \\
    --region eu-west-1 --key-id AKIA... --secret-file s3.secret
  firstcome connection test smtp
  firstcome connection list

A change is tested first, and all nodes use it at once. It needs the master key, and is mailed to
the admins. What you leave out stays as it is. A section in a node's cluster.toml wins there.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(clap::Subcommand)]
enum Verb {
    /// Show the connections, without their secrets.
    List,
    /// Test new settings for an external service, and store them for all nodes.
    Set {
        #[command(flatten)]
        which: Which,
        #[command(flatten)]
        options: Box<Options>,
    },
    /// Test the connection to an external service; exits with 1 if the test fails.
    Test(Which),
    /// Remove the connection to an external service, unless payments still need it.
    Remove(Which),
}

#[derive(clap::Args)]
struct Which {
    /// A payment provider's name, smtp for the mail relay, external for the other shop that you use for
    /// checkout, or backup for the backup bucket.
    #[arg(value_parser = NAMES)]
    name: String,
}

#[derive(clap::Args, Default, PartialEq)]
struct Options {
    /// The provider's public key for the browser.
    #[arg(long, value_name = "KEY", help_heading = "Provider")]
    client_key: Option<String>,
    /// File with the provider's secret key, or with the secret of a bucket's access key; - is
    /// standard input.
    #[arg(long, value_name = "FILE", help_heading = "Provider")]
    secret_file: Option<PathBuf>,
    /// File with the signing secret of Stripe's webhook. The previous secret stays valid for three days.
    #[arg(long, value_name = "FILE", help_heading = "Provider")]
    webhook_secret_file: Option<PathBuf>,
    /// Stripe payment methods to offer: card for cards only, or automatic for every method of your
    /// account that can authorise a payment and capture it later. With automatic, Stripe gets the
    /// delivery address [default: card].
    #[arg(long, value_parser = ["card", "automatic"], help_heading = "Provider")]
    methods: Option<String>,
    /// URL of the provider's API, if it is not the default. For the connection named external: the URL
    /// of your other shop, or of your own program that connects to it.
    #[arg(long, value_name = "URL", help_heading = "Provider")]
    api_url: Option<String>,
    /// For the connection named external: the kind of service at --api-url.
    #[arg(long, value_parser = ["woocommerce", "bridge"], help_heading = "Provider")]
    kind: Option<String>,
    /// Move to a different account at the provider. This stops new payments at the old account, and waits
    /// for the open ones. Earlier payments can then no longer be refunded through this shop.
    #[arg(long, help_heading = "Provider")]
    new_account: bool,
    /// Do not wait for the open payments at the old account, and give each a review instead.
    #[arg(long, requires = "new_account", help_heading = "Provider")]
    force: bool,
    /// Host name of the mail relay. Changing it resets all relay settings except the sender.
    #[arg(long, help_heading = "Relay")]
    host: Option<String>,
    /// Port of the relay [default: 587, or 465 for implicit TLS].
    #[arg(long, help_heading = "Relay")]
    port: Option<u16>,
    /// Encryption of the connection; use none only for a relay on each node's own machine.
    #[arg(long, value_name = "MODE", value_parser = ["starttls", "implicit", "none"], help_heading = "Relay")]
    tls: Option<String>,
    /// User name for the mail relay.
    #[arg(long, help_heading = "Relay")]
    user: Option<String>,
    /// File with the password for the mail relay; - is standard input.
    #[arg(long, value_name = "FILE", help_heading = "Relay")]
    password_file: Option<PathBuf>,
    /// Sender of the shop's mail.
    #[arg(long, value_name = "ADDRESS", help_heading = "Relay")]
    from: Option<String>,
    /// File with the CA certificate that signed the mail relay's certificate, if that CA is not a public
    /// one.
    #[arg(long, value_name = "FILE", help_heading = "Relay")]
    relay_ca_file: Option<PathBuf>,
    /// Confirm that a mail from the shop has passed SPF, DKIM and DMARC.
    #[arg(long, help_heading = "Relay")]
    dns_checked: bool,
    /// Maximum number of bulk mails in 24 hours. Keep it below the relay's quota, to leave room for
    /// mails with sign-in and verification codes.
    #[arg(long, value_name = "COUNT", help_heading = "Relay")]
    notices_per_day: Option<u32>,
    /// Separate sender for bulk mail; "" for none.
    #[arg(long, value_name = "ADDRESS", help_heading = "Relay")]
    bulk_from: Option<String>,
    /// Extra header for bulk mail, as "Name: value". Repeat it for more; "" for none.
    #[arg(long, value_name = "HEADER", help_heading = "Relay")]
    bulk_header: Option<Vec<String>>,
    /// An S3-compatible bucket, as `https://HOST/BUCKET` or `https://HOST/BUCKET/FOLDER`.
    #[arg(long, value_name = "URL", help_heading = "Bucket")]
    bucket_url: Option<String>,
    /// Region of the bucket [default: us-east-1].
    #[arg(long, help_heading = "Bucket")]
    region: Option<String>,
    /// The ID of the access key. Its secret goes into --secret-file.
    #[arg(long, value_name = "ID", help_heading = "Bucket")]
    key_id: Option<String>,
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let Args { remote, verb } = args;
    let with_key =
        || anyhow::Ok(remote.client_of_key(Role::Admin)?.with_min_timeout(RESPONSE_TIME));
    match verb {
        Verb::List => show(&remote.operator_client()?, op::list_connections(), format, table).await,
        Verb::Set { which, options } => set(&with_key()?, &which.name, *options, format).await,
        Verb::Test(Which { name }) => {
            let client = remote.operator_client()?.with_min_timeout(RESPONSE_TIME);
            let response = client.send(op::test_connection(&name)).await?;
            let failure = response.parse_success()?.and_then(|it: ConnectionTestBody| it.detail);
            let text = failure.clone().unwrap_or_else(|| format!("{name} accepts the shop"));
            let exit = print(&response, format, |it: &ConnectionTestBody| {
                let first = format!("{}: {text}\n", it.node);
                it.warnings
                    .iter()
                    .fold(first, |text, warning| format!("{text}warning: {warning}\n"))
            })?;
            Ok(if failure.is_some() { Exit::Refused } else { exit })
        }
        Verb::Remove(Which { name }) => {
            let done = |_: &Value| format!("removed {name}\n");
            show(&with_key()?, op::remove_connection(&name), format, done).await
        }
    }
}

fn table(all: &List<ConnectionBody>) -> String {
    let row = |it: &ConnectionBody| {
        let uses = match (&it.summary, it.methods.as_deref()) {
            (Some(key), Some("automatic")) => Some(format!("{key}, automatic methods")),
            _ => it.summary.clone(),
        };
        cells![it.name, it.state, it.source, uses, it.problem]
    };
    table_of(&all.data, &["NAME", "STATE", "SOURCE", "USES", "PROBLEM"], row)
}

/// Runs `connection set`: prompts for missing settings on a terminal, submits the change, and
/// prints the result.
async fn set(
    client: &Client,
    name: &str,
    options: Options,
    format: Format,
) -> anyhow::Result<Exit> {
    // List the connections before prompting, so that an unreachable node is reported before the user
    // types a secret.
    let all = client.get(op::list_connections()).await?.data;
    let is_new = !all.iter().any(|it| it.name == name && it.stored_at.is_some());
    let is_bare = options == Options::default();
    // The stored keys are those of the old account, so a new account needs all keys again.
    let needs_new_keys = options.new_account && options.secret_file.is_none();
    let mut change = options.read()?;
    if io::stdin().is_terminal() && !format.is_json() {
        ask(name, &mut change, is_new || needs_new_keys, is_bare)?;
    } else if is_bare {
        let why = "there is no terminal to ask on: pass options, as `firstcome connection set --help` shows";
        return Err(ExitError::new(Exit::Usage, why).into());
    }
    let mut response = client.send(op::set_connection(name, &change)).await?;
    if response.has_code(Code::PaymentsOpen) {
        let waiting = "new payments have stopped; waiting for those that are open at the old account \
                       (--force does not wait, and Ctrl-C gives up)";
        output::remark(format, waiting);
    }
    while response.has_code(Code::PaymentsOpen) {
        tokio::time::sleep(OPEN_PAYMENTS_PAUSE).await;
        response = client.send(op::set_connection(name, &change)).await?;
    }
    if !format.is_json() && response.has_code(Code::OtherAccount) {
        let message =
            format!("{}\n  for a new account, add --new-account", response.refusal().message);
        return Err(ExitError::new(Exit::Refused, message).into());
    }
    print(&response, format, |it: &ConnectionBody| {
        let mut lines = vec![format!("{name} has passed its test, and is saved for all nodes")];
        if it.source.as_deref() == Some("file") {
            lines.push(
                "this node still uses its section in cluster.toml: remove that, and restart it"
                    .to_owned(),
            );
        }
        let left = it
            .unrefundable_payments
            .map(|count| format!("payments that can no longer be refunded here: {count}"));
        lines.extend(left);
        lines.extend(it.warnings.iter().map(|warning| format!("warning: {warning}")));
        lines.join("\n") + "\n"
    })
}

impl Options {
    /// Converts the options to a request, reading the secrets and certificates from their files.
    fn read(self) -> anyhow::Result<ConnectionChange> {
        let secret = |file: Option<PathBuf>| file.map(|it| password::read_secret(&it)).transpose();
        let pem = |file: &Path| {
            secret::read_pem(file).with_context(|| format!("cannot read {}", file.display()))
        };
        Ok(ConnectionChange {
            secret_key: secret(self.secret_file)?,
            client_key: self.client_key,
            webhook_secret: secret(self.webhook_secret_file)?,
            methods: self.methods,
            api_url: self.api_url,
            kind: self.kind,
            new_account: self.new_account.then_some(true),
            force: self.force.then_some(true),
            host: self.host,
            port: self.port,
            tls: self.tls,
            user: self.user,
            password: secret(self.password_file)?,
            from: self.from,
            ca: self
                .relay_ca_file
                .as_deref()
                .map(pem)
                .transpose()?
                .map(|it| it.as_str().to_owned()),
            dns_checked: self.dns_checked.then_some(true),
            notices_per_day: self.notices_per_day,
            bulk_from: self.bulk_from,
            bulk_headers: self.bulk_header,
            bucket_url: self.bucket_url,
            region: self.region,
            key_id: self.key_id,
        })
    }
}

/// Prompts for the settings of the external service `name` that are missing from `change`.
///
/// If the service or the account there is new (`is_new`), or the command had no options (`is_bare`),
/// asks for all required settings. After asking for a mail relay's host or a bucket's URL, it also asks
/// for common optional settings, such as the port or the region.
///
/// Otherwise it asks only for a secret: the one that belongs to a user name or key given as an option,
/// or the one for the seller's external shop.
fn ask(
    name: &str,
    change: &mut ConnectionChange,
    is_new: bool,
    is_bare: bool,
) -> anyhow::Result<()> {
    let text = |field: &mut Option<String>, question: &str| {
        if field.is_none() && (is_new || is_bare) {
            *field = Some(output::ask(&format!("{question}: "))?.trim().to_owned())
                .filter(|it| !it.is_empty());
        }
        anyhow::Ok(())
    };
    let secret = |field: &mut Option<Password>, question: &str| {
        if field.is_none() {
            let typed = rpassword::prompt_password(format!("{question}: "));
            *field = Some(typed.context("cannot read from the terminal")?)
                .filter(|it| !it.is_empty())
                .map(Into::into);
        }
        anyhow::Ok(())
    };
    if is_bare && !is_new {
        output::note("Press Enter to keep a value.");
    }
    if name == "smtp" {
        let asks_for_host = is_bare || (is_new && change.host.is_none());
        text(&mut change.host, "Mail relay, such as smtp.example.com")?;
        if asks_for_host {
            let mut port = change.port.map(|port| port.to_string());
            text(&mut port, "Its port, if not 587")?;
            let wrong = |_| ExitError::new(Exit::Usage, "a port is a number up to 65535");
            change.port = port.map(|it| it.parse()).transpose().map_err(wrong)?;
            text(&mut change.user, "Its user, if it needs a login")?;
        }
        if change.user.as_ref().is_some_and(|it| !it.is_empty()) || (is_bare && !is_new) {
            secret(&mut change.password, "That user's password")?;
        }
        return text(&mut change.from, "Sender of mails, such as shop@shop.example");
    }
    if name == "backup" {
        let asks_for_bucket = is_bare || (is_new && change.bucket_url.is_none());
        text(
            &mut change.bucket_url,
            "Bucket, such as https://s3.eu-west-1.amazonaws.com/BUCKET/FOLDER",
        )?;
        if asks_for_bucket {
            text(&mut change.region, "Its region, if not us-east-1")?;
        }
        text(&mut change.key_id, "ID of the access key")?;
        if is_new || is_bare || change.key_id.is_some() {
            secret(&mut change.secret_key, "Secret of the access key")?;
        }
        return Ok(());
    }
    if name == "external" {
        text(&mut change.kind, "woocommerce or bridge")?;
        text(&mut change.api_url, "Its address, such as https://shop.example")?;
        return secret(&mut change.secret_key, "USER:APPLICATION PASSWORD, or the bridge's secret");
    }
    text(&mut change.client_key, "Public key for the browser")?;
    if change.secret_key.is_none() && (is_new || is_bare || change.client_key.is_some()) {
        secret(&mut change.secret_key, "Secret key")?;
        if name == "stripe" {
            secret(&mut change.webhook_secret, "Signing secret of the webhook, if there is one")?;
        }
    }
    Ok(())
}
