//! Formats decisions and rows for the output of scripts.

use firstcome_domain::address::Address;
use firstcome_domain::effect::row::OrderNotice;
use firstcome_domain::effect::{Effect, Mail, Notice, Work};
use firstcome_domain::event::Event;
use firstcome_domain::order::Order;
use firstcome_domain::outcome::{Done, Outcome};
use firstcome_domain::registry::Declared as _;
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::Sealed;
use firstcome_domain::waitlist::{EntryEnd, WaitlistEntry};
use firstcome_domain::wishlist::WishlistItem;

use crate::memory::Step;

/// The outcome, the events, and the notices that were queued.
pub(super) fn shown(decision: &Step) -> String {
    let mut out = match &decision.outcome {
        Outcome::Refused(refusal) => format!("Refused {}: {refusal:?}", refusal.code()),
        Outcome::Done(done) => format!("Done {}", done_shown(done)),
    };
    if decision.replayed {
        out.push_str(" (replay of r");
        out.push_str(&decision.decided.revision.to_string());
        out.push(')');
    }
    out.push('\n');
    for event in decision.events() {
        out.push_str("  ");
        out.push_str(&event_shown(&event));
        out.push('\n');
    }
    for change in decision.changes.iter().filter(|change| change.before.is_none()) {
        let effect = change.after.as_ref().and_then(Effect::from_any);
        if let Some(Work::Mail(Mail::Notice { user, notice })) = effect.map(|effect| &effect.work) {
            out.extend(["  mail to ", &user.to_string(), ": ", &notice_shown(*notice), "\n"]);
        }
    }
    out
}

fn notice_shown(notice: Notice) -> String {
    if let Notice::OrderChanged { order, change: OrderNotice::Refund(_) } = notice {
        // Omits the refund's id, which has no name in the script.
        return format!("OrderChanged {{ order: {order}, change: Refund }}");
    }
    if let Notice::Reminder { sale, opens_at } = notice {
        return format!("Reminder of {sale} opens_at_ms={}", opens_at.get());
    }
    if let Notice::Mailing(mail) = notice {
        // Prints only what the mailing is about, because its id is an unreadable hash.
        return format!("Mailing about {:?}", mail.about);
    }
    format!("{notice:?}")
}

fn done_shown(done: &Done) -> String {
    match done {
        Done::Product(row, _) | Done::ParentProduct(row, ..) => {
            format!("product {} v{}", row.id, row.row.version)
        }
        Done::Sale(row, ..) | Done::ParentSale(row, ..) => {
            format!("sale {} v{}", row.id, row.row.version)
        }
        Done::Stock(pool) => format!("stock available={}", pool.balances.available),
        Done::Order(order) => format!("order {}", order_shown(order)),
        Done::Shop(shop) => format!("shop url={}", shop.profile.url.as_deref().unwrap_or("-")),
        Done::AccessCodes { sale, .. } => format!("access codes for {sale}"),
        Done::Image(image) => format!("image {}", image.id),
        Done::FeatureLevel(level) => format!("feature level {level}"),
        Done::Settings(row) | Done::SettingsWithExtra(row, _) => {
            format!("settings v{}", row.row.version)
        }
        Done::Message(mailing) => format!("message {}", mailing.id),
        Done::Ticked { more, next_due } => {
            let next = next_due.map_or("-".into(), |at| at.get().to_string());
            format!("ticked more={more} next_due_ms={next}")
        }
        Done::Wish(wish) => {
            format!("wish {} at {}", wish_shown(&wish.item), wish.unit_price.amount)
        }
        Done::WishesRemoved => "wishes removed".into(),
        Done::NextDropRequest(request) => format!("request for {}", request.product),
        Done::Reminder(booking) => format!("reminder of {} {:?}", booking.sale, booking.status),
        Done::Address(row) => format!("address {} v{}", address_shown(row), row.row.version),
        Done::AddressRemoved => "address removed".into(),
        Done::Keyring(row) => format!("keyring v{}", row.row.version),
        Done::Response(_) | Done::Accepted => "accepted".into(),
        Done::User(id) => format!("user {id}"),
        Done::Noted(target) => format!("noted {target}"),
        Done::Session(row) => format!("session {} generation={}", row.id, row.generation),
        Done::Webhook(row, _) => format!("webhook {} disabled={:?}", row.id, row.disabled),
        Done::ApiKey(row) => format!("API key {} scopes={:?}", row.id, row.scopes),
        Done::SaleExtended { sale, .. } => format!("sale {sale} extended"),
        Done::WaitlistEntry { entry, position } => {
            format!("place {} position={position}", entry_shown(entry))
        }
        Done::Reconciliation(row) => {
            format!("reconciliation {} day={}", row.provider.as_str(), row.day)
        }
    }
}

fn event_shown(event: &Event) -> String {
    let name = event.name();
    match event {
        Event::OrderCreated { order, total, pay_by, .. } => {
            format!("{name} {order} total={total} pay_by_ms={}", pay_by.get())
        }
        Event::OrderExtended { order, pay_by } => {
            format!("{name} {order} pay_by_ms={}", pay_by.get())
        }
        Event::OrderStatus { order, from, .. } => format!("{name} {order} from={}", from.as_str()),
        Event::CarriedOver { from, to, amount } => format!("{name} {from} to {to} amount={amount}"),
        Event::Payment { payment, amount, .. } | Event::Refund { payment, amount, .. } => {
            format!("{name} {payment} amount={amount}")
        }
        Event::StockChanged { pool, balances, waiting } => {
            let available = balances.available;
            let held = balances.held;
            let sold = balances.sold;
            let scrapped = balances.scrapped;
            let pool = pool_shown(*pool);
            let line = if *waiting > 0 { format!(" waiting={waiting}") } else { String::new() };
            format!(
                "{name} {pool} available={available} held={held} sold={sold} scrapped={scrapped}{line}"
            )
        }
        Event::Sale { sale, phase, .. } => format!("{name} {sale} phase={phase:?}"),
        Event::Product { product, discontinued, .. } => {
            format!("{name} {product} discontinued={discontinued}")
        }
        Event::OrderChanged { order, status, .. } => format!("{name} {order} {}", status.as_str()),
        Event::WaitlistLowered { entry, quantity, .. } => {
            format!("{name} {entry} quantity={quantity}")
        }
        Event::SettingsChanged | Event::ShopChanged => name.into(),
        Event::User { user, .. } => format!("{name} {user}"),
        Event::Session { session, user, .. } => format!("{name} {session} of {user}"),
        Event::Waitlist { entry, order, reason, .. } => {
            let order = order.map_or_else(String::new, |id| format!(" order={id}"));
            let reason = reason.map_or_else(String::new, |end| format!(" reason={}", end.as_str()));
            format!("{name} {entry}{order}{reason}")
        }
    }
}

pub(super) fn order_shown(order: &Order) -> String {
    let payment = format!("{:?}", order.payment.status).to_ascii_lowercase();
    let due = order.due_at.map_or("-".into(), |at| at.get().to_string());
    let status = order.status.as_str();
    format!("{} {status} payment={payment} total={} due_ms={due}", order.id, order.total)
}

pub(super) fn address_shown(address: &Address) -> String {
    let star = if address.is_default { "*" } else { "" };
    format!("{}{star} {}", address.id, text_of(&address.body))
}

/// Returns a sealed value as text. Scripts do not encrypt, so it holds plain text.
pub(super) fn text_of(body: &Sealed) -> String {
    String::from_utf8_lossy(&body.0).into_owned()
}

pub(super) fn entry_shown(entry: &WaitlistEntry) -> String {
    let reason = entry.reason.map_or("-", EntryEnd::as_str);
    let order = entry.order.map_or_else(|| "-".into(), |id| id.to_string());
    let status = entry.status.as_str();
    let quantity = entry.quantity;
    format!("{} {status} quantity={quantity} order={order} reason={reason}", entry.id)
}

pub(super) fn wish_shown(item: &WishlistItem) -> String {
    format!("{}={}", pool_shown(item.target), item.quantity)
}

pub(super) fn pool_shown(pool: PoolId) -> String {
    match pool {
        PoolId::Product(id) => id.to_string(),
        PoolId::Sale(id) => id.to_string(),
    }
}
