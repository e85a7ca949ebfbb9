//! The [free texts](BuyerText) of an order.

use super::row::Order;
use super::statement::Verdict;
use crate::kernel::text::BuyerText;

impl Order {
    /// Checks cheaply whether the order may contain free text about its buyer. `false` means that it
    /// certainly has none, which is so for most orders.
    pub fn may_have_texts(&self) -> bool {
        let payment = &self.payment;
        payment.extra.balance.is_some()
            || payment.captures.iter().any(|capture| capture.provider.is_none())
            || !payment.extra.refunds.is_empty()
            || !self.extra.withdrawals.is_empty()
            || self.extra.cancellation.is_some()
            || self.extra.return_rejection.is_some()
            || self.extra.staff_note.is_some()
            || self.tracking_no.is_some()
    }

    /// Replaces each free text in the order, such as a note or a tracking number, with what `replace`
    /// returns for it. Removes the text if `replace` returns `None`.
    pub fn replace_texts(&mut self, replace: impl Fn(&BuyerText) -> Option<BuyerText>) {
        self.payment.replace_references(&replace);
        let extra = &mut self.extra;
        let refunds = self.payment.extra.refunds.iter_mut().map(|refund| &mut refund.note);
        let withdrawals = extra.withdrawals.iter_mut().map(|it| &mut it.verdict);
        let cancellation = extra.cancellation.iter_mut().map(|it| &mut it.verdict);
        let verdicts = withdrawals.chain(cancellation).flatten();
        let reasons = verdicts.map(|Verdict { reason, .. }| reason);
        for text in refunds.chain(reasons).chain([
            &mut extra.return_rejection,
            &mut extra.staff_note,
            &mut self.tracking_no,
        ]) {
            *text = text.as_ref().and_then(&replace);
        }
    }
}
