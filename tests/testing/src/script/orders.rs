//! Commands about orders and their payments.

use firstcome_domain::command::SupplyExtra;
use firstcome_domain::command::{
    Action, ExtensionTarget, OrderAddressSet, OrderCancel, OrderCancelWithRestock, OrderConfirm,
    OrderCreate, OrderDeliver, OrderExchange, OrderExtend, OrderRefund, OrderReinstate,
    OrderReturn, OrderReturnLines, OrderShip, PaymentBegin, PaymentSelect, PaymentSelectExtra,
    PaymentSettle, RequestedLine, ReturnReceive, ReturnReceiveExtra, ReturnReject, ReturnWithdraw,
    Settlement,
};
use firstcome_domain::extension::ExtensionLength;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::payment::Provider;
use firstcome_domain::stock::PoolId;
use goldenscript::ArgumentConsumer;

use super::args::{Fail, flag, millis, name, number, text, won};
use super::{Parsed, Script, Store};
use crate::memory::Lookups as _;

impl<S: Store> Script<S> {
    pub(super) fn about_orders(&mut self, verb: &str, args: &mut ArgumentConsumer<'_>) -> Parsed {
        Ok(Some(match verb {
            "order" => Action::OrderCreate(OrderCreate {
                id: self.order(name(args)?),
                expected_total: number(args, "total")?.map(won),
                address: self.ship_to(args),
                lines: self.lines(args)?,
                pass: Pass::default(),
            }),
            "send" => {
                let id = self.order(name(args)?);
                let customer = self.store.view().order(id).ok_or("no such order")?.customer;
                let address = self.ship_to(args).ok_or("send needs an address")?;
                Action::OrderAddressSet(OrderAddressSet { id, customer, address, previous: None })
            }
            "extend" => {
                let which = name(args)?;
                let target = match self.pool(which) {
                    PoolId::Sale(id) => ExtensionTarget::Sale(id),
                    PoolId::Product(_) => ExtensionTarget::Order(self.order(which)),
                };
                let more = millis(args, "add_ms")?.ok_or("extend needs add_ms=")?;
                Action::OrderExtend(OrderExtend { target, more: ExtensionLength::Add(more) })
            }
            "reinstate" => Action::OrderReinstate(OrderReinstate {
                expired: self.order(name(args)?),
                id: self.order(name(args)?),
                extra: SupplyExtra::default(),
            }),
            "cancel" => match (self.order(name(args)?), flag(args, "restock")?) {
                (id, None) => Action::OrderCancel(OrderCancel { id }),
                (id, Some(restock)) => {
                    Action::OrderCancelWithRestock(OrderCancelWithRestock { id, restock })
                }
            },
            "exchange" => Action::OrderExchange(OrderExchange {
                id: self.order(name(args)?),
                from: self.pool(name(args)?),
                to: self.pool(name(args)?),
                quantity: name(args)?.parse()?,
                extra: SupplyExtra::default(),
            }),
            "ship" => Action::OrderShip(OrderShip {
                id: self.order(name(args)?),
                tracking_no: text(args, "tracking").map(Into::into),
                carrier: text(args, "carrier"),
            }),
            "deliver" => Action::OrderDeliver(OrderDeliver { id: self.order(name(args)?) }),
            "confirm" => Action::OrderConfirm(OrderConfirm { id: self.order(name(args)?) }),
            "return" => match (self.order(name(args)?), self.lines(args)?) {
                (id, lines) if lines.is_empty() => Action::OrderReturn(OrderReturn { id }),
                (id, lines) => Action::OrderReturnLines(OrderReturnLines { id, lines }),
            },
            "receive" => {
                let id = self.order(name(args)?);
                let way = name(args)?;
                Action::ReturnReceive(ReturnReceive {
                    id,
                    restock: way == "restock",
                    extra: ReturnReceiveExtra::default(),
                })
            }
            "reject" => Action::ReturnReject(ReturnReject {
                id: self.order(name(args)?),
                reason: name(args)?.into(),
            }),
            "withdraw" => Action::ReturnWithdraw(ReturnWithdraw { id: self.order(name(args)?) }),
            "pay_with" => Action::PaymentSelect(PaymentSelect {
                order: self.order(name(args)?),
                provider: Provider::Sandbox,
                two_phase: false,
                reference: Some(name(args)?.into()),
                extra: PaymentSelectExtra::default(),
            }),
            "pay" => Action::PaymentBegin(PaymentBegin {
                order: self.order(name(args)?),
                amount: number(args, "amount")?.ok_or("pay needs amount=")?,
                reference: None,
            }),
            "refund" => Action::OrderRefund(OrderRefund {
                id: self.order(name(args)?),
                restock: flag(args, "restock")?,
                amount: number(args, "amount")?,
                reason: text(args, "reason").map(Into::into),
                lines: self.lines(args)?,
            }),
            "paid_outside" | "captured" | "declined" | "unknown" | "refunded" => {
                self.settle(verb, args)?
            }
            _ => return Ok(None),
        }))
    }

    /// All arguments that are left, as `sale=quantity` or `product=quantity`.
    pub(super) fn lines(
        &mut self,
        args: &mut ArgumentConsumer<'_>,
    ) -> Result<Vec<RequestedLine>, Fail> {
        let mut lines = Vec::new();
        while let Some((target, quantity)) = args.next_key() {
            lines.push(RequestedLine { target: self.pool(target), quantity: quantity.parse()? });
        }
        Ok(lines)
    }

    fn settle(&mut self, verb: &str, args: &mut ArgumentConsumer<'_>) -> Result<Action, Fail> {
        let order = self.order(name(args)?);
        let provider_ref = text(args, "ref");
        let settlement = match verb {
            "paid_outside" => Settlement::PaidOutside { reference: provider_ref.map(Into::into) },
            "captured" => Settlement::Captured {
                provider: Provider::Sandbox,
                provider_ref: provider_ref.unwrap_or_else(|| "cap_1".into()),
                amount: number(args, "amount")?.ok_or("captured needs amount=")?,
            },
            "unknown" => Settlement::Unknown { attempt: number(args, "attempt")?.unwrap_or(1) },
            "refunded" => Settlement::Refunded {
                provider_ref: provider_ref.unwrap_or_else(|| "cap_1".into()),
            },
            _ => Settlement::Declined {
                attempt: number(args, "attempt")?.unwrap_or(0),
                code: args.take_key("code").unwrap_or("declined").into(),
                is_final: number(args, "final")?.unwrap_or(1) == 1,
            },
        };
        Ok(Action::PaymentSettle(PaymentSettle { order, settlement }))
    }
}
