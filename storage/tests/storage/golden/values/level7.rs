//! The values that feature level 7 added.

use firstcome_domain::restore::{Reopening, ReopeningStage};
use firstcome_domain::sale::{SaleExtra, Warning};
use firstcome_testing::samples::{
    level_7_actions, level_7_line_rows, level_7_rows, next_drop_rows, statement_line,
};

use super::*;

/// Every value with its name, encoded.
pub(crate) fn all(level: Level) -> Values {
    let mut values = level6::all(level);
    let all = &mut values;
    let (reopening, lost_payment) = level_7_rows();
    add_row(all, &reopening);
    add_row(all, &lost_payment);
    let (turns, ended_place) = level_7_line_rows();
    add_row(all, &turns);
    add_row(all, &ended_place);
    add_row(all, &statement_line());
    let (request, list, pick_up) = next_drop_rows();
    add_row(all, &request);
    add_row(all, &list);
    add_row(all, &pick_up);
    add(all, "level7.next_drop_request".to_owned(), &Outcome::Done(Done::NextDropRequest(request)));
    for (number, stage) in stages().into_iter().enumerate() {
        add(all, format!("level7.reopening.{number}"), &Reopening { stage, ..reopening.clone() });
    }
    let extra = SaleExtra { first_warnings: warnings(), ..SaleExtra::default() };
    add(all, "level7.sale", &Sale { extra, ..sale() });
    add_actions(all, "level7.", level_7_actions());
    values
}

pub(crate) fn stages() -> Vec<ReopeningStage> {
    use ReopeningStage::{Aborted, Begun, Compared, OrdersLost, Uncompared};
    vec![Begun, Compared, Aborted, Uncompared, OrdersLost]
}

pub(crate) fn warnings() -> Vec<Warning> {
    vec![Warning::LastSalePreOrder]
}

pub(crate) fn results() -> Vec<Done> {
    vec![Done::NextDropRequest(next_drop_rows().0)]
}
