//! Commands that show rows and change nothing.

use std::fmt::Write as _;

use firstcome_domain::address::Address;
use firstcome_domain::id::{AddressId, ProductId, UserId, WaitlistEntryId};
use firstcome_domain::journal::Journal;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::order::Order;
use firstcome_domain::payment::refunds;
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::{ADDRESSES_MAX, WISHLIST_ITEMS_MAX};
use firstcome_domain::view::View as _;
use firstcome_domain::waitlist::WaitlistEntry;
use firstcome_domain::wishlist::WishlistItem;
use goldenscript::ArgumentConsumer;

use super::args::{DAY_MS, Fail};
use super::output::{address_shown, entry_shown, order_shown, pool_shown, text_of, wish_shown};
use super::{Reply, Script, Store};
use crate::memory::Lookups as _;
use crate::memory::typed;

impl<S: Store> Script<S> {
    /// Runs a query. Returns `None` if the verb is not a query.
    pub(super) fn query(
        &mut self,
        verb: &str,
        args: &mut ArgumentConsumer<'_>,
    ) -> Result<Option<String>, Fail> {
        Ok(Some(match verb {
            "stock" => self.stock(args)?,
            "show" => self.show(args)?,
            "places" => self.places(args)?,
            "wishes" => self.wishes(args)?,
            "addresses" => self.addresses(args)?,
            "sent_to" => self.sent_to(args)?,
            "numbers" => self.numbers(args)?,
            "report" => self.report(args)?,
            "tax" => self.tax(args)?,
            "money" => self.money(args)?,
            "prices" => self.prices(args)?,
            "actors" => self.actors()?,
            "timers" => self.timers(),
            _ => return Ok(None),
        }))
    }

    fn stock(&mut self, args: &mut ArgumentConsumer<'_>) -> Reply {
        let mut out = String::new();
        while let Some(name) = args.next_pos() {
            let id = self.pool(name);
            let pool = self.store.view().pool(id).ok_or("no such pool")?;
            let balances = pool.balances;
            writeln!(
                out,
                "{} available={} held={} sold={} scrapped={}",
                name, balances.available, balances.held, balances.sold, balances.scrapped
            )?;
        }
        Ok(out)
    }

    /// Formats the price of each sale named in `args`, one per line.
    fn prices(&mut self, args: &mut ArgumentConsumer<'_>) -> Reply {
        let mut out = String::new();
        while let Some(name) = args.next_pos() {
            let id = self.sale(name);
            writeln!(
                out,
                "{name}: {}",
                self.store.view().sale(id).ok_or("no such sale")?.price.amount
            )?;
        }
        Ok(out)
    }

    fn show(&mut self, args: &mut ArgumentConsumer<'_>) -> Reply {
        let mut out = String::new();
        while let Some(name) = args.next_pos() {
            let id = self.order(name);
            let order = self.store.view().order(id).ok_or("no such order")?;
            writeln!(out, "{}", order_shown(&order))?;
            for capture in &order.payment.captures {
                let refund = format!("{:?}", capture.refund).to_ascii_lowercase();
                // A sealed reference begins with a control character.
                let name = capture.provider_ref.trim_start_matches(char::is_control);
                writeln!(out, "  {name} {} refund={refund}", capture.amount)?;
            }
            if self.store.view().level() >= Level::SECOND {
                out.push_str(&details(&order)?);
            }
        }
        Ok(out)
    }

    /// Formats each waitlist entry named in `args`, one per line.
    fn places(&mut self, args: &mut ArgumentConsumer<'_>) -> Reply {
        let mut out = String::new();
        while let Some(name) = args.next_pos() {
            let id = WaitlistEntryId::new(self.bits(name));
            let entry = self.store.view().get::<WaitlistEntry>(id).ok_or("no such entry")?;
            writeln!(out, "{}", entry_shown(&entry))?;
        }
        Ok(out)
    }

    fn wishes(&mut self, args: &mut ArgumentConsumer<'_>) -> Reply {
        let mut out = String::new();
        while let Some(name) = args.next_pos() {
            let customer = UserId::new(self.bits(name));
            let first = (customer, PoolId::Product(ProductId::new(0)));
            let items = self.store.view().rows::<WishlistItem>(first, WISHLIST_ITEMS_MAX);
            let own = items.iter().filter(|item| item.customer == customer);
            let own: Vec<_> = own.map(|item| wish_shown(item)).collect();
            writeln!(out, "{}: {}", name, own.join(", "))?;
        }
        Ok(out)
    }

    /// Formats each named customer's addresses in id order. The default address has a star.
    fn addresses(&mut self, args: &mut ArgumentConsumer<'_>) -> Reply {
        let mut out = String::new();
        while let Some(name) = args.next_pos() {
            let customer = UserId::new(self.bits(name));
            let first = (customer, AddressId::new(0));
            let rows = self.store.view().rows::<Address>(first, ADDRESSES_MAX);
            let own = rows.iter().filter(|address| address.customer == customer);
            let own: Vec<_> = own.map(|address| address_shown(address)).collect();
            writeln!(out, "{}: {}", name, own.join(", "))?;
        }
        Ok(out)
    }

    /// Formats the shipping address of each order named in `args`.
    fn sent_to(&mut self, args: &mut ArgumentConsumer<'_>) -> Reply {
        let mut out = String::new();
        while let Some(name) = args.next_pos() {
            let id = self.order(name);
            let order = self.store.view().order(id).ok_or("no such order")?;
            let address = order.address.as_ref().map_or_else(|| "-".into(), text_of);
            writeln!(out, "{name}: {address}")?;
        }
        Ok(out)
    }

    /// Formats each named order's number, and the order that a lookup of that number finds.
    fn numbers(&mut self, args: &mut ArgumentConsumer<'_>) -> Reply {
        let mut out = String::new();
        while let Some(name) = args.next_pos() {
            let id = self.order(name);
            let view = self.store.view();
            match view.order(id).ok_or("no such order")?.number() {
                None => writeln!(out, "{name}: -")?,
                Some(number) => {
                    let found = number.find(&view).ok_or("its number finds nothing")?;
                    writeln!(out, "{name}: {number}, which finds {found}")?;
                }
            }
        }
        Ok(out)
    }

    /// Formats the actor of each event of the last command.
    fn actors(&self) -> Reply {
        let journal = self.store.view().get::<Journal>(self.decided).ok_or("no events")?;
        let mut out = String::new();
        for (offset, event) in (0..).zip(&journal.events) {
            let user = journal.actor_of(offset).user();
            let actor = user.map_or_else(|| "node".into(), |id| id.to_string());
            writeln!(out, "{} by {actor}", event.name())?;
        }
        Ok(out)
    }

    /// The timers of paid orders, in days.
    fn timers(&self) -> String {
        let settings = self.store.view().settings();
        let [ship, deliver, window, receive] = [
            settings.ship_after_ms,
            settings.deliver_after_ms,
            Some(settings.return_window_ms),
            settings.return_after_ms,
        ]
        .map(|span| span.map_or_else(|| "none".into(), |ms| format!("{}d", ms.div_euclid(DAY_MS))));
        format!(
            "ship_after={ship} deliver_after={deliver} return_window={window} return_after={receive}"
        )
    }
}

/// Formats the order fields that feature level 2 added, omitting those that are not set.
fn details(order: &Order) -> Reply {
    let mut out = String::new();
    for refund in refunds::listed(order).iter() {
        let status = refund.status.as_str();
        let reason = refund.reason.as_str();
        let note =
            refund.note.as_ref().map_or_else(String::new, |note| format!(" {:?}", typed(note)));
        writeln!(out, "  refund {} {status} {reason}{note}", refund.amount)?;
    }
    for line in order.lines.iter().filter(|line| line.extra.refunded_quantity > 0) {
        let pool = pool_shown(line.pool);
        let refunded = line.extra.refunded_quantity;
        writeln!(out, "  line {pool} quantity={} refunded={refunded}", line.quantity)?;
    }
    let extra = &order.extra;
    for (label, value) in [
        ("tracking", order.tracking_no.as_ref().map(typed)),
        ("carrier", extra.carrier.clone()),
        ("status", extra.is_assumed.then(|| "assumed".into())),
        ("return rejected", extra.return_rejection.as_ref().map(typed)),
        ("reinstates", extra.reinstates.map(|id| id.to_string())),
        ("reinstated as", extra.reinstated_as.map(|id| id.to_string())),
    ] {
        if let Some(value) = value {
            writeln!(out, "  {label}: {value}")?;
        }
    }
    Ok(out)
}
