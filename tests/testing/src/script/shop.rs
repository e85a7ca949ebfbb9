//! Commands and queries about the shop's profile, tax, mailings and reminders.

use std::fmt::Write as _;

use firstcome_domain::command::{
    Action, MailingStep, ReminderBook, ReminderCancel, ReminderStep, SaleCallOff, ShopUpdate,
};
use firstcome_domain::mailing::{Mailing, Stage};
use firstcome_domain::sale::Sale;
use firstcome_domain::shop::ShippingRule;
use firstcome_domain::value::CountryCode;
use firstcome_domain::{MessageId, View as _};
use goldenscript::ArgumentConsumer;

use super::args::{name, number, won};
use super::{Parsed, Reply, Script, Store};
use crate::memory::Lookups as _;

impl<S: Store> Script<S> {
    /// Parses a script command about shipping rules, sale cancellations or reminders. Returns
    /// `Ok(None)` for any other verb.
    pub(super) fn about_shop(&mut self, verb: &str, args: &mut ArgumentConsumer<'_>) -> Parsed {
        Ok(Some(match verb {
            // Adds a rule for one country, with its own rate in basis points if it has `tax=`.
            "shipping" => {
                let shop = self.store.view().shop();
                let mut profile = shop.profile.clone();
                let countries = vec![CountryCode::new(name(args)?)];
                let fee = won(number(args, "fee")?.unwrap_or(0));
                if let Some(rate) = number(args, "tax")? {
                    profile.shipping_tax.resize(profile.shipping.len(), None);
                    profile.shipping_tax.push(Some(rate));
                }
                profile.shipping.push(ShippingRule { countries, fee, free_from: None });
                Action::ShopUpdate(ShopUpdate { if_version: shop.row.version, profile })
            }
            "call_off" => Action::SaleCallOff(SaleCallOff {
                id: self.sale(name(args)?),
                reason: name(args)?.into(),
            }),
            "remind" => {
                Action::ReminderBook(ReminderBook { sale: self.sale(name(args)?), session: None })
            }
            "unremind" => Action::ReminderCancel(ReminderCancel { sale: self.sale(name(args)?) }),
            "mail_reminders" => {
                let sale = self.sale(name(args)?);
                let opens_at = self.store.view().get::<Sale>(sale).ok_or("no such sale")?.opens_at;
                Action::ReminderStep(ReminderStep {
                    sale,
                    opens_at,
                    per_day: number(args, "per_day")?,
                })
            }
            _ => return Ok(None),
        }))
    }

    /// Runs every mailing to its end, as the leader's mail worker would. Returns the resulting
    /// events and mails as text.
    pub(super) fn finish_mailings(&mut self) -> String {
        let mut out = String::new();
        loop {
            let all = self.store.view().rows::<Mailing>(MessageId::new(0), usize::MAX);
            let Some(next) = all.iter().find(|it| it.stage != Stage::Done) else { return out };
            let step = Action::MailingStep(MailingStep { id: next.id, per_day: None });
            let shown = self.propose(Some("node"), None, step);
            assert!(shown.starts_with("Done"), "{shown}");
            out.extend(shown.split_inclusive('\n').skip(1).map(str::trim_start));
        }
    }

    /// Formats the total, the tax and the refunded tax of each order named in `args`, with a line
    /// for each tax rate.
    pub(super) fn tax(&mut self, args: &mut ArgumentConsumer<'_>) -> Reply {
        let mut out = String::new();
        while let Some(name) = args.next_pos() {
            let id = self.order(name);
            let order = self.store.view().order(id).ok_or("no such order")?;
            let tax = order.tax();
            let refunded = order.refunded_tax();
            writeln!(out, "{name} total={} tax={tax} refunded_tax={refunded}", order.total)?;
            for share in order.tax_shares() {
                writeln!(
                    out,
                    "  rate={} gross={} tax={}",
                    share.basis_points, share.gross, share.tax
                )?;
            }
        }
        Ok(out)
    }
}
