//! The checklist for going live: which settings are missing, and where to set them.
//!
//! The checklist is computed on request and never stored. For payments and mail it checks only the
//! settings of the node that handles the request, since all nodes need the same settings.

use firstcome_api_types::diagnosis::{ChecklistFinding, ChecklistItem};
use firstcome_domain::keyring::Keyring;
use firstcome_domain::keyring::row::KeyCopy;
use firstcome_domain::payment::Provider;
use firstcome_domain::settings::Settings;
use firstcome_domain::shop::Profile;
use firstcome_domain::shop::row::EU;
use firstcome_domain::user::{User, active_admins};
use firstcome_domain::value::CountryCode;
use firstcome_domain::{Millis, View as _};
use firstcome_raft::ClusterStatus;
use firstcome_storage::query::ReadView;

use crate::backup::Backups;
use crate::mail::{self, MailOptions, MailTransport, Sender};
use crate::payment::Providers;

/// The inputs of the setup checklist that do not come from the database.
#[derive(Clone, Copy)]
pub struct Surroundings<'a> {
    /// The status that the cluster's members report.
    pub cluster: &'a ClusterStatus,
    /// This node's payment providers.
    pub providers: &'a Providers,
    /// How this node sends mail.
    pub mail: &'a MailOptions,
    /// The backups of this node.
    pub backups: &'a Backups,
    /// The current time by the cluster's clock.
    pub now: Millis,
}

/// Evaluates the shop's setup checklist (payments, mail, backups and so on), and returns all items,
/// including finished ones.
pub fn items(rows: &ReadView, node: Surroundings<'_>) -> Vec<ChecklistItem> {
    let shop = rows.shop();
    let items = [
        ("payments", payments(node.providers, &shop.profile)),
        ("mail", relay(node.mail, mail::alarms::held(rows, node.now))),
        ("backups", backups(node.cluster, node.backups)),
        ("shop", address_and_zone(&shop.profile)),
        ("seller", seller(&shop.profile)),
        ("legal_pages", legal_pages(&shop.profile)),
        ("timers", timers(&rows.settings())),
        ("second_factor", second_factor(rows)),
    ];
    let item = |(name, missing): (&'static str, Vec<ChecklistFinding>)| ChecklistItem {
        name: name.into(),
        done: missing.is_empty(),
        missing,
    };
    items.into_iter().chain(withdrawal(&shop.profile)).chain(key_copy(rows)).map(item).collect()
}

/// Returns the name and findings of the checklist item for the master key. There is a finding unless
/// `firstcome keys check` has verified a saved copy that contains the active key version.
fn key_copy(rows: &ReadView) -> Option<(&'static str, Vec<ChecklistFinding>)> {
    let active = rows.get::<Keyring>(())?.active()?.number;
    let advice = "Without the master key, no backup can be restored. Save a copy of its file away from \
                  the hosts, and run `firstcome keys check COPY`.";
    let missing = if rows.get::<KeyCopy>(active).is_none() {
        Some(finding("key_copy", advice))
    } else {
        None
    };
    Some(("master_key", Vec::from_iter(missing)))
}

/// Returns the name and findings of the checklist item for the EU's right of withdrawal, with a
/// finding if the shop's `withdrawal` setting is off. Returns `None` unless the shop ships to
/// the EU from outside. Inside, withdrawal is on by default.
fn withdrawal(profile: &Profile) -> Option<(&'static str, Vec<ChecklistFinding>)> {
    let mut members = EU.split(' ').filter_map(CountryCode::new);
    let is_due = !profile.is_in_eu() && members.any(|it| profile.shipping_rule(it).is_some());
    let advice = "The EU asks for a function with which buyers withdraw from the contract. Run \
                  `firstcome shop set withdrawal=true`.";
    let missing = Vec::from_iter((!profile.withdrawal).then(|| finding("withdrawal", advice)));
    if is_due { Some(("withdrawal", missing)) } else { None }
}

fn finding(code: &'static str, advice: impl Into<String>) -> ChecklistFinding {
    ChecklistFinding { code: code.into(), advice: advice.into() }
}

/// Returns findings about payments: no way to pay, or a missing client key.
fn payments(providers: &Providers, profile: &Profile) -> Vec<ChecklistFinding> {
    let mut found = Vec::new();
    if !providers.serves_buyers(true) && profile.payment_instructions.is_none() {
        let advice = "Buyers cannot pay real money: run `firstcome connection set stripe` or `toss` with live keys \
                      (/manual/sell/payments), or say how to pay by transfer with \
                      `firstcome shop set payment_instructions=TEXT`.";
        found.push(finding("provider", advice));
    }
    for provider in [Provider::Toss, Provider::Stripe] {
        let (name, Some(client_key)) = (provider.as_str(), providers.client_key(provider)) else {
            continue;
        };
        if client_key.is_empty() {
            let advice = format!("The payment form cannot open: set payments.{name}.client_key.");
            found.push(finding("client_key", advice));
        }
    }
    found
}

fn relay(options: &MailOptions, held: Option<String>) -> Vec<ChecklistFinding> {
    if options.transport != MailTransport::Smtp {
        let advice = "No mail is sent, so buyers cannot sign up: run `firstcome connection set smtp`, \
                      then set up SPF, DKIM and DMARC (/manual/sell/mail).";
        return vec![finding("relay", advice)];
    }
    let sender = (options.from == Sender::default()).then(|| {
        finding(
            "sender",
            "Mail is from no-reply@localhost: set mail.from, with SPF, DKIM and DMARC.",
        )
    });
    let advice = "Gmail and Outlook reject mail without SPF, DKIM and DMARC, and the shop cannot see that: \
                  set them up (/manual/sell/mail), then run `firstcome connection set smtp \
                  --dns-checked`, or set mail.dns_checked = true.";
    let sender = sender.or((!options.dns_checked).then(|| finding("dns", advice)));
    let held = held.map(|why| {
        finding("held", format!("Mail waits, as {why}. Run `firstcome mail test --to ADDRESS`."))
    });
    let advice = "One message to buyers can use up the relay's quota, and then no code leaves. Set a cap \
                  below it: `firstcome connection set smtp --notices-per-day COUNT`, or \
                  mail.notices_per_day.";
    let cap =
        if options.notices_per_day == 0 { Some(finding("notices_per_day", advice)) } else { None };
    sender.into_iter().chain(held).chain(cap).collect()
}

/// Returns a finding if no member reports a backup schedule, or if this node's backups go only to
/// its local disk, as `init` and `join` configure them.
fn backups(cluster: &ClusterStatus, own: &Backups) -> Vec<ChecklistFinding> {
    let mut reports = cluster.members.iter().filter_map(|member| member.report.as_ref());
    if !reports.any(|report| report.notes.backup_stale_at.is_some()) {
        let advice =
            "No backups are scheduled: run `firstcome connection set backup`, or set backup.dir.";
        return vec![finding("schedule", advice)];
    }
    let advice = "Backups stay on the hosts, and would be lost with them: store them in a bucket with \
                  `firstcome connection set backup` (/manual/operate/backup).";
    Vec::from_iter(own.stay_on_host().then(|| finding("bucket", advice)))
}

fn address_and_zone(profile: &Profile) -> Vec<ChecklistFinding> {
    let fields = [
        ("url", &profile.url, "mails cannot link to an order", "https://shop.example"),
        ("time_zone", &profile.time_zone, "times are typed and shown in UTC", "Asia/Seoul"),
    ];
    let unset = fields.into_iter().filter(|(_, value, ..)| value.is_none());
    let advise = |(name, _, effect, example)| {
        let command = format!("firstcome shop set {name}={example}");
        finding(name, format!("The shop has no {name}, so {effect}. Run `{command}`."))
    };
    unset.map(advise).collect()
}

fn seller(profile: &Profile) -> Vec<ChecklistFinding> {
    let seller = &profile.seller;
    let fields = [
        ("legal_name", seller.legal_name.is_some()),
        ("address", seller.address.is_some()),
        ("email", seller.email.is_some()),
        ("phone", seller.phone.is_some()),
        ("registration", seller.registration.is_some()),
    ];
    let advise = |(name, _)| {
        let command = format!("firstcome shop set seller.{name}=TEXT");
        finding(name, format!("The seller has no {name}. Run `{command}`."))
    };
    fields.into_iter().filter(|(_, is_set)| !is_set).map(advise).collect()
}

fn legal_pages(profile: &Profile) -> Vec<ChecklistFinding> {
    let pages = &profile.pages;
    let fields = [
        ("terms", "terms", &pages.terms),
        ("privacy", "privacy notice", &pages.privacy),
        ("returns", "returns policy", &pages.returns),
    ];
    let advise = |(name, title, _)| {
        let command = format!("firstcome shop set --{name} FILE");
        finding(name, format!("The shop has no {title}. Run `{command}`."))
    };
    fields.into_iter().filter(|(.., text)| text.is_none()).map(advise).collect()
}

fn second_factor(rows: &ReadView) -> Vec<ChecklistFinding> {
    let admins = active_admins(rows);
    let has_one = |id| rows.get::<User>(id).is_some_and(|user| user.second_factor().is_some());
    let who = match admins.into_iter().filter(|id| !has_one(*id)).count() {
        0 => return Vec::new(),
        1 => "An admin logs".to_owned(),
        many => format!("{many} admins log"),
    };
    let advice =
        format!("{who} in with a password alone. Run `firstcome second-factor add` as each.");
    vec![finding("second_factor", advice)]
}

fn timers(settings: &Settings) -> Vec<ChecklistFinding> {
    let advise = |(name, ms, effect, better): RiskyTimer| {
        let better = better.map_or_else(|| "null".to_owned(), |ms| (ms / 1000).to_string());
        let seconds = ms / 1000;
        let command = format!("firstcome settings set {name}={better}");
        finding(name, format!("{name} is {seconds}: {effect}. Run `{command}`."))
    };
    risky_timers(settings).map(advise).collect()
}

/// An order timer with a risky value: the setting's name, its value in milliseconds, the risk, and the
/// default of a new cluster.
type RiskyTimer = (&'static str, i64, &'static str, Option<i64>);

/// Lists the order timers in `settings` that are shorter than a new cluster's defaults, or are on
/// although off by default. Each item is the setting's name, its value in milliseconds, the risk,
/// and the default.
fn risky_timers(settings: &Settings) -> impl Iterator<Item = RiskyTimer> + use<> {
    let new = Settings::for_new_cluster();
    let timers = [
        (
            "ship_after_seconds",
            settings.ship_after_ms,
            "a paid order then counts as shipped, even if nobody shipped it",
            new.ship_after_ms,
        ),
        (
            "deliver_after_seconds",
            settings.deliver_after_ms,
            "the return window may start while the parcel is still on its way",
            new.deliver_after_ms,
        ),
        (
            "return_window_seconds",
            Some(settings.return_window_ms),
            "buyers may have less time to return an order than the law gives them",
            Some(new.return_window_ms),
        ),
        (
            "return_after_seconds",
            settings.return_after_ms,
            "a requested return is then refunded and restocked, even if nothing came back",
            new.return_after_ms,
        ),
    ];
    timers.into_iter().filter_map(|(name, ms, effect, better)| {
        let ms = ms.filter(|ms| better.is_none_or(|better| *ms < better))?;
        Some((name, ms, effect, better))
    })
}
