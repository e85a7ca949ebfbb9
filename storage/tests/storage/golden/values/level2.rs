//! The values that feature level 2 added. Those of the parent module are released, and stay as they are.

use firstcome_domain::command::MailResend;

use super::*;

pub(crate) fn actions() -> Vec<Action> {
    vec![Action::MailResend(MailResend { id: EFFECT })]
}

pub(crate) fn done() -> Vec<Done> {
    vec![]
}

pub(crate) fn refusals() -> Vec<Refusal> {
    vec![Refusal::MailNotFailed, Refusal::MailExpired]
}

pub(crate) fn facts() -> Vec<Fact> {
    vec![]
}

/// An order with its optional fields set.
pub(crate) fn full_order() -> Order {
    let mut order = order();
    order.extra.last_look_until = Some(Millis::new(50));
    order
}

/// Every value with its name, encoded.
pub(crate) fn all() -> Values {
    let mut values = super::all(Level::SECOND);
    let all = &mut values;
    add(all, "orders.extra", &full_order());
    add_facts(all, facts());
    add_actions(all, "level2.", actions());
    add_outcomes(all, "level2.", done(), refusals());
    values
}
