//! Generates the operations added in feature level 4 (bank transfers, shipping labels and
//! withdrawals), for the random histories of `history`.

use firstcome_domain::command::*;
use firstcome_domain::label::LabelScope;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::shop::Profile;
use firstcome_domain::value::Sealed;
use firstcome_domain::{Millis, View as _};
use proptest::option::weighted;
use proptest::prelude::*;
use proptest::sample::select;

use crate::history::{Run, Step};
use crate::shop::*;

#[derive(Clone, Debug)]
pub(crate) enum Mixed {
    /// The feature level goes up to 4.
    Raise,
    /// The shop takes transfers, and offers withdrawal or not.
    Offer {
        withdrawal: bool,
    },
    /// Staff record a bank transfer. `off` is the difference between its amount and the total.
    Transfer {
        off: i64,
        accept_difference: bool,
        late: bool,
        hours_ago: Option<i64>,
    },
    /// Staff export all addresses for a courier.
    Labels,
    /// The buyer withdraws from one unit of the line at this position, or from the whole order.
    Withdraw {
        line: Option<usize>,
    },
    Decide {
        accept: bool,
        shipped: bool,
    },
    /// One unit of the line at this position comes back.
    Receive {
        line: usize,
        restock: bool,
    },
}

pub(crate) fn mixed() -> impl Strategy<Value = Mixed> {
    let transfer =
        (select(vec![0, 0, 100, -100, -400]), any::<[bool; 2]>(), weighted(0.5, 0..72_i64));
    let transfer = transfer.prop_map(|(off, [accept_difference, late], hours_ago)| {
        Mixed::Transfer { off, accept_difference, late, hours_ago }
    });
    prop_oneof![
        1 => prop::bool::weighted(0.7).prop_map(|withdrawal| Mixed::Offer { withdrawal }),
        6 => transfer,
        2 => Just(Mixed::Labels),
        8 => weighted(0.7, 0..2_usize).prop_map(|line| Mixed::Withdraw { line }),
        4 => (prop::bool::weighted(0.7), prop::bool::weighted(0.3))
            .prop_map(|(accept, shipped)| Mixed::Decide { accept, shipped: accept && shipped }),
        2 => (0..2_usize, any::<bool>()).prop_map(|(line, restock)| Mixed::Receive { line, restock }),
    ]
}

impl Run {
    /// Builds the command for a level 4 operation. It usually targets an order whose state allows
    /// the operation, so that most commands succeed.
    pub(crate) fn mixed(&self, mixed: &Mixed, step: &Step) -> (Actor, Action) {
        let suits = |order: &Order| match mixed {
            _ if step.order == 3 => true,
            Mixed::Transfer { .. } => order.status == Status::PaymentPending,
            Mixed::Decide { .. } => order.has_open_withdrawal(),
            Mixed::Receive { .. } => order.status == Status::ReturnRequested,
            _ => order.status.is_sold(),
        };
        let order = self.memory.orders().max_by_key(|it| (suits(it), it.id.get() ^ step.order));
        let (id, owner, total) =
            order.map_or((oid(1), 1, PRICE), |it| (it.id, it.customer.get(), it.total));
        let one = |line: usize| {
            let target = order.map_or(P, |it| it.lines[line % it.lines.len()].pool);
            RequestedLine { target, quantity: 1 }
        };
        let staff = if step.customer == 4 { SUPPORT } else { ADMIN };
        match *mixed {
            Mixed::Raise => (ADMIN, raise_to(4)),
            Mixed::Offer { withdrawal } => {
                let shop = self.memory.shop();
                let payment_instructions = Some("IBAN".into());
                let profile = Profile { withdrawal, payment_instructions, ..shop.profile.clone() };
                (ADMIN, Action::ShopUpdate(ShopUpdate { if_version: shop.row.version, profile }))
            }
            Mixed::Transfer { off, accept_difference, late, hours_ago } => {
                let received_at =
                    hours_ago.map(|hours| Millis::new((self.now - hours * 60 * MINUTE).max(0)));
                let reference = None;
                let amount = Some((total + off).max(1));
                let transfer = TransferRecord {
                    order: id,
                    reference,
                    amount,
                    received_at,
                    accept_difference,
                    late,
                };
                (staff, Action::TransferRecord(transfer))
            }
            Mixed::Labels => {
                let extra = AddressExportExtra { labels: Some(LabelScope::default()) };
                let orders = "all".into();
                let reason = Sealed(vec![9; 40]);
                (ADMIN, Action::AddressExport(AddressExport { orders, reason, extra }))
            }
            Mixed::Withdraw { line } => {
                let name = Sealed(vec![9; 40]);
                let lines = line.map(one).into_iter().collect();
                (customer(owner), Action::OrderWithdraw(OrderWithdraw { id, name, lines }))
            }
            Mixed::Decide { accept, shipped } => {
                let reason = Some("as agreed".into());
                (staff, Action::WithdrawalDecide(WithdrawalDecide { id, accept, reason, shipped }))
            }
            Mixed::Receive { line, restock } => {
                let mut receive =
                    ReturnReceive { id, restock: true, extra: ReturnReceiveExtra::default() };
                receive.extra.lines.push(ReceivedLine { units: one(line), restock });
                (staff, Action::ReturnReceive(receive))
            }
        }
    }
}
