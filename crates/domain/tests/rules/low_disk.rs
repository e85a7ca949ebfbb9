//! Which commands may be refused when disk space is low.

use firstcome_domain::command::*;
use firstcome_domain::payment::statement::{Purpose, StatementRecord};
use firstcome_domain::{Millis, adds_rows};

use crate::shop::*;

#[test]
fn low_disk_space_can_block_recording_a_bank_transfer_only_if_it_would_reinstate_an_order() {
    let transfer = |reinstate_as| {
        Action::TransferAdd(TransferAdd {
            order: oid(1),
            amount: PRICE,
            received_at: None,
            reference: None,
            reinstate_as,
            extra: SupplyExtra::default(),
        })
    };
    let statement_line = |purpose| {
        Action::StatementRecord(StatementRecord {
            line: [1; 16],
            gist: None,
            order: oid(1),
            money: won(PRICE),
            received_at: Millis::new(0),
            reference: None,
            purpose,
            is_repeat: false,
        })
    };
    let shop = Shop::empty();
    for (action, may_be_refused) in [
        (transfer(None), false),
        (transfer(Some(oid(2))), true),
        (statement_line(Purpose::Pay), false),
        (statement_line(Purpose::Reinstate { id: oid(2), from_other_sale: false }), true),
    ] {
        let command = Command::new(STAFF, action);
        assert_eq!(
            adds_rows(&shop.memory, &command, Millis::new(0)),
            may_be_refused,
            "{command:?}"
        );
    }
}
