//! The values that feature level 6 added.

use firstcome_domain::effect::row::OrderNotice;
use firstcome_domain::event::OrderEvent;
use firstcome_testing::samples::{level_6_actions, level_6_order_rows, level_6_rows};

use super::*;

/// Every value with its name, encoded.
pub(crate) fn all() -> Values {
    let mut values = level5::all(Level::SIXTH);
    let all = &mut values;
    let (point, stale, key_copy) = level_6_rows();
    add_row(all, &point);
    add_row(all, &stale);
    add_row(all, &key_copy);
    let (mailed, entry, promises) = level_6_order_rows(order());
    add_row(all, &mailed);
    add_row(all, &entry);
    add_row(all, &promises);
    let changes = order_events().into_iter().map(|what| Event::OrderChanged {
        order: ORDER,
        status: Status::Paid,
        what,
    });
    let journal = Journal {
        stamp: Stamp::default(),
        actor: Actor::Node,
        receipt: None,
        movements: Vec::new(),
        events: changes.collect(),
        node_events: Vec::new(),
    };
    add(all, "journal.level6", &journal);
    for (number, change) in order_notices().into_iter().enumerate() {
        let notice = Notice::OrderChanged { order: ORDER, change };
        add(
            all,
            format!("level6.notice.{number}"),
            &effect(Work::Mail(Mail::Notice { user: USER, notice })),
        );
    }
    add_actions(all, "level6.", level_6_actions());
    values
}

pub(crate) fn order_events() -> Vec<OrderEvent> {
    vec![OrderEvent::CancellationRequested, OrderEvent::CancellationRejected]
}

pub(crate) fn order_notices() -> Vec<OrderNotice> {
    vec![
        OrderNotice::CancellationRequested,
        OrderNotice::CancellationRejected,
        OrderNotice::AuthorizationFailed,
    ]
}
