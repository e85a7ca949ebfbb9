//! Script commands about bank transfers, withdrawals and payments in the seller's external shop.

use std::fmt::Write as _;

use firstcome_domain::View as _;
use firstcome_domain::command::SupplyExtra;
use firstcome_domain::command::{
    Action, LinkReport, OrderWithdraw, PaymentSelect, PaymentSelectExtra, SettingsExtraUpdate,
    SettingsUpdate, ShopUpdate, TransferAdd, TransferRecord, TransferReverse, TransferWaive,
    WithdrawalDecide, WithdrawalRecord, ZoneOffsetsSet,
};
use firstcome_domain::payment::link::{ExternalOrderState, LinkCall, LinkState};
use firstcome_domain::payment::{Provider, refunds};
use firstcome_domain::settings::SettingsExtra;
use firstcome_domain::shop::Profile;
use firstcome_domain::shop::zone::ZoneOffsets;
use firstcome_domain::value::{Millis, Sealed};
use goldenscript::ArgumentConsumer;

use super::args::{Fail, flag, millis, name, number, text};
use super::{Parsed, Reply, Script, Store};
use crate::memory::Lookups as _;

impl<S: Store> Script<S> {
    /// Parses a script command about bank transfers. Returns `Ok(None)` for any other verb.
    pub(super) fn about_transfers(
        &mut self,
        verb: &str,
        args: &mut ArgumentConsumer<'_>,
    ) -> Parsed {
        Ok(Some(match verb {
            "transfer" => Action::TransferAdd(TransferAdd {
                order: self.order(name(args)?),
                amount: name(args)?.parse()?,
                received_at: None,
                reference: text(args, "ref").map(Into::into),
                reinstate_as: args.take_key("as").map(|it| self.order(it)),
                extra: SupplyExtra::default(),
            }),
            "settle" => Action::TransferRecord(TransferRecord {
                order: self.order(name(args)?),
                reference: None,
                amount: Some(name(args)?.parse()?),
                received_at: None,
                accept_difference: true,
                late: flag(args, "late")? == Some(true),
            }),
            "reverse" => Action::TransferReverse(TransferReverse {
                order: self.order(name(args)?),
                number: name(args)?.parse()?,
                amount: None,
                received_at: None,
            }),
            "waive" => Action::TransferWaive(TransferWaive { order: self.order(name(args)?) }),
            _ => return Ok(None),
        }))
    }

    /// Parses a script command about withdrawals. Returns `Ok(None)` for any other verb.
    pub(super) fn about_withdrawals(
        &mut self,
        verb: &str,
        args: &mut ArgumentConsumer<'_>,
    ) -> Parsed {
        Ok(Some(match verb {
            "offer_withdrawal" => {
                let shop = self.store.view().shop();
                let profile = Profile {
                    withdrawal: true,
                    time_zone: text(args, "zone"),
                    ..shop.profile.clone()
                };
                Action::ShopUpdate(ShopUpdate { if_version: shop.row.version, profile })
            }
            // `offset ZONE SECONDS` gives a time zone a fixed UTC offset.
            "offset" => Action::ZoneOffsetsSet(ZoneOffsetsSet(ZoneOffsets {
                zone: name(args)?.into(),
                offsets: vec![(Millis::new(0), name(args)?.parse()?)],
            })),
            "statement" => Action::OrderWithdraw(self.statement(args)?),
            "letter" => Action::WithdrawalRecord(WithdrawalRecord {
                received_at: millis(args, "received_ms")?.map(Millis::new),
                statement: self.statement(args)?,
            }),
            "decide" => Action::WithdrawalDecide(WithdrawalDecide {
                id: self.order(name(args)?),
                accept: name(args)? == "accept",
                reason: text(args, "reason").map(Into::into),
                shipped: false,
            }),
            _ => return Ok(None),
        }))
    }

    /// Parses an order's name and its lines into a withdrawal statement.
    fn statement(&mut self, args: &mut ArgumentConsumer<'_>) -> Result<OrderWithdraw, Fail> {
        Ok(OrderWithdraw {
            id: self.order(name(args)?),
            name: Sealed("Ann".into()),
            lines: self.lines(args)?,
        })
    }

    /// Parses a script command about the other shop. Returns `Ok(None)` for any other verb.
    pub(super) fn about_other_shop(
        &mut self,
        verb: &str,
        args: &mut ArgumentConsumer<'_>,
    ) -> Parsed {
        Ok(Some(match verb {
            "pay_elsewhere" => {
                let settings = self.store.view().settings();
                let update = SettingsUpdate { if_version: settings.row.version, settings };
                let extra =
                    SettingsExtra { is_checkout_external: true, ..SettingsExtra::default() };
                Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra })
            }
            "ask_for_link" => Action::PaymentSelect(PaymentSelect {
                order: self.order(name(args)?),
                provider: Provider::External,
                two_phase: false,
                reference: None,
                extra: PaymentSelectExtra::default(),
            }),
            "there" => Action::LinkReport(self.link_report(args)?),
            _ => return Ok(None),
        }))
    }

    /// Parses an order's name and a `LinkState` into a report from the seller's external shop. The
    /// report is the result of the order's pending call to that shop. If there is none, it is the
    /// result of polling the order's first payment link.
    fn link_report(&mut self, args: &mut ArgumentConsumer<'_>) -> Result<LinkReport, Fail> {
        let id = self.order(name(args)?);
        let order = self.store.view().order(id).ok_or("no such order")?;
        let next = order.payment.extra.external.as_ref().and_then(|it| it.next_call());
        let (link, call) = next.unwrap_or((1, LinkCall::Poll));
        let state = name(args)?;
        let state =
            LinkState::ALL.into_iter().find(|it| it.as_str() == state).ok_or("no such state")?;
        let total = Some(number(args, "total")?.unwrap_or(order.total));
        let seen = ExternalOrderState {
            state,
            reference: String::new(),
            number: Some("7".into()),
            total,
            shop: None,
        };
        let url = (call == LinkCall::Open).then(|| Sealed("a link".into()));
        Ok(LinkReport { order: id, link, call, seen, url })
    }

    /// Describes each order's balance, such as the amounts received and missing, and any open payment review.
    pub(super) fn money(&mut self, args: &mut ArgumentConsumer<'_>) -> Reply {
        let mut out = String::new();
        while let Some(name) = args.next_pos() {
            let id = self.order(name);
            let order = self.store.view().order(id).ok_or("no such order")?;
            let payment = &order.payment;
            write!(out, "{name} {} received={}", order.status.as_str(), payment.captured())?;
            let amounts = [
                ("missing", order.amount_missing()),
                ("waived", payment.waived_by_staff()),
                ("underpaid", payment.underpaid()),
                ("revenue", refunds::refundable(&order)),
                ("tax", order.paid_tax()),
                ("owed", payment.owed()),
            ];
            for (label, amount) in amounts.into_iter().filter(|it| it.1 != 0) {
                write!(out, " {label}={amount}")?;
            }
            if let Some(review) = payment.extra.review {
                write!(out, " review={}", review.as_str())?;
            }
            out.push('\n');
        }
        Ok(out)
    }
}
