//! Generates the leader's commands in a random history: timers, mailing steps, and reports from
//! payment providers and the other shop.

use firstcome_domain::command::*;
use firstcome_domain::mailing::row::Mailing;
use firstcome_domain::order::Order;
use firstcome_domain::payment::facts::{
    Charge, ChargeRefund, Dispute, DisputeStatus, RefundStatus,
};
use firstcome_domain::payment::link::{ExternalOrderState, LinkAttempt, LinkCall, LinkState};
use firstcome_domain::payment::{Call, Provider, refunds};
use firstcome_domain::value::Sealed;

use super::{DAY, History, MINUTE};

impl History {
    /// Advances a mailing in progress. If there is none, moves the clock forward and returns a
    /// tick, or sometimes the end of an outage, during which no timers ran.
    pub(super) fn background(&mut self) -> (Actor, Action) {
        let sending = self.memory.all::<Mailing>().find(|it| it.is_sending()).map(|it| it.id);
        if let Some(id) = sending {
            return (Actor::Node, Action::MailingStep(MailingStep { id, per_day: None }));
        }
        let since = self.now;
        self.now = since.plus(self.pick(&[
            MINUTE,
            MINUTE,
            20 * MINUTE,
            40 * MINUTE,
            DAY,
            3 * DAY,
            16 * DAY,
        ]));
        (
            Actor::Node,
            if self.chance(10) {
                Action::OutageEnd(OutageEnd { since })
            } else {
                Action::Tick(Tick)
            },
        )
    }

    /// Chooses a provider's report about an order's payment. Usually it is the result of the
    /// order's pending provider call.
    pub(super) fn report(&mut self, order: &Order) -> Action {
        let id = order.id;
        let attempt = order.payment.attempt;
        let provider = order.payment.method.as_ref().map_or(Provider::Stripe, |it| it.provider);
        let said = |settlement| Action::PaymentSettle(PaymentSettle { order: id, settlement });
        let reported =
            |report| Action::PaymentReport(PaymentReport { order: id, provider, report });
        match order.payment.next_call() {
            Some(Call::Link { link, call }) => self.link_report(order, link, call),
            _ if order.is_external() => {
                Action::PaymentLook(PaymentLook { order: id, reason: None })
            }
            Some(Call::Create) => said(Settlement::Created {
                reference: format!("pi_{}", self.fresh()),
                client_secret: None,
            }),
            Some(Call::Void) => said(Settlement::Voided),
            Some(Call::Check { .. }) if self.chance(40) => reported(ProviderReport::UnderWay),
            Some(Call::Check { .. }) if self.chance(20) => reported(ProviderReport::Unanswered),
            Some(Call::Confirm { .. } | Call::Lookup) if self.chance(30) => {
                let declined = Settlement::Declined {
                    attempt,
                    code: "declined".into(),
                    is_final: self.chance(30),
                };
                said(self.pick(&[declined, Settlement::Unknown { attempt }]))
            }
            Some(Call::Refund { capture }) => {
                match (refunds::next_to_send(order), order.payment.capture(capture)) {
                    (Some(refund), _) if self.chance(40) => {
                        reported(ProviderReport::RefundRefused {
                            refund,
                            code: "expired_card".into(),
                        })
                    }
                    (_, capture) => said(Settlement::Refunded {
                        provider_ref: capture.map_or_default(|it| it.provider_ref.clone()),
                    }),
                }
            }
            _ if order.payment.capture(0).is_some_and(|it| it.provider.is_some())
                && self.chance(80) =>
            {
                reported(ProviderReport::Charges(self.surprise(order).into_iter().collect()))
            }
            // The shop never asks a provider to charge an order that is free or lacks an address.
            _ if order.total == 0 || order.lacks_address() => said(Settlement::NoNews),
            _ => {
                let amount = if self.chance(90) { order.total } else { order.total + 1 };
                said(Settlement::Captured {
                    provider,
                    provider_ref: format!("pi_{}", self.fresh()),
                    amount,
                })
            }
        }
    }

    /// Returns the order's first charge with a refund that was made at the provider, or with a dispute.
    fn surprise(&mut self, order: &Order) -> Option<Charge> {
        let capture = order.payment.capture(0)?;
        let provider_ref = format!("re_{}", self.fresh());
        let mut charge = Charge {
            provider_ref: capture.provider_ref.clone(),
            amount: capture.amount,
            refunds: Vec::new(),
            dispute: None,
        };
        if refunds::refundable(order) >= 100 && self.chance(60) {
            let status = RefundStatus::Succeeded;
            charge.refunds.push(ChargeRefund {
                provider_ref,
                id: None,
                amount: 100,
                status,
                failure_code: None,
            });
        } else {
            let status = self.pick(&[DisputeStatus::Open, DisputeStatus::Won, DisputeStatus::Lost]);
            charge.dispute =
                Some(Dispute { provider_ref: "dp_1".into(), status, amount: capture.amount });
        }
        Some(charge)
    }

    fn link_report(&mut self, order: &Order, link: u32, call: LinkCall) -> Action {
        use LinkState::{Closed, Fulfilled, OnHold, Open, Paid};
        let state = match call {
            LinkCall::Open => Open,
            LinkCall::Close if self.chance(30) => self.pick(&[Open, OnHold]),
            LinkCall::Close | LinkCall::LastRead => self.pick(&[Closed, Closed, Closed, Paid]),
            _ => self.pick(&[Open, Paid, Paid, Fulfilled, OnHold, Closed]),
        };
        let total = Some(order.total + i64::from(call != LinkCall::Open && self.chance(10)));
        let seen = ExternalOrderState {
            state,
            reference: link.to_string(),
            number: Some("1".into()),
            total,
            shop: None,
        };
        let url = (call == LinkCall::Open).then(|| Sealed(vec![1; 40]));
        let report = LinkReport { order: order.id, link, call, seen, url };
        let attempt = match state {
            Open | Closed if call != LinkCall::Open && self.chance(40) => LinkAttempt::UnderWay,
            OnHold if self.chance(60) => {
                self.pick(&[LinkAttempt::Authorized, LinkAttempt::Offline])
            }
            _ => return Action::LinkReport(report),
        };
        Action::LinkAttemptReport(LinkAttemptReport { report, attempt })
    }
}
