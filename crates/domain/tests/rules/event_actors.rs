//! Tests which actor an event is attributed to when a timer fires during a command.

use firstcome_domain::command::*;
use firstcome_domain::event::Event;

use crate::shop::*;

/// A shop whose order 1 has taken the only unit and is due to expire.
fn overdue(level: Level) -> Shop {
    let mut shop = Shop::at(level).and_sale(1);
    shop.order(1, S, 1);
    shop.now = PAY_WITHIN;
    shop
}

#[test]
fn from_feature_level_2_an_order_expiry_is_attributed_to_the_node_not_to_the_next_buyer() {
    for (level, expired_by) in [(Level::FIRST, customer(2)), (Level::SECOND, Actor::Node)] {
        let step = overdue(level).ask(customer(2), order_of(2, &[(S, 1)]));
        let journal = entry(&step.changes).unwrap();
        let actor_of = |name| {
            let offset = journal.events.iter().map(Event::name).position(|it| it == name).unwrap();
            journal.actor_of(u16::try_from(offset).unwrap())
        };
        assert_eq!(actor_of("order.expired"), expired_by, "{level:?}");
        assert_eq!(actor_of("order.created"), customer(2), "{level:?}");
    }
}

/// `node_events` is part of the stored journal row, so all releases must fill it the same way.
#[test]
fn the_journal_row_of_a_tick_names_the_node_as_actor_once_instead_of_for_each_event() {
    let step = overdue(Level::NEWEST).ask(Actor::Node, Action::Tick(Tick));
    assert!(facts(&step).contains(&"order.expired"));
    let journal = entry(&step.changes).unwrap();
    assert_eq!(journal.actor, Actor::Node);
    assert!(journal.node_events.is_empty());
}
