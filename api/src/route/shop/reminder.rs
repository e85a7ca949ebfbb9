//! Routes for two kinds of mail that the caller can ask for: a reminder before a sale opens, and a
//! notification of a product's next sale.

use firstcome_api_types::op;
use firstcome_api_types::reminder::{NextDropRequestBody, ReminderBody};
use firstcome_domain::command::{NextDropAsk, NextDropCancel, ReminderBook, ReminderCancel};
use firstcome_domain::product::Product;
use firstcome_domain::reminder::request::{NextDropRequest, whole_product};
use firstcome_domain::reminder::{Booking, SaleReminder};
use firstcome_domain::sale::Sale;
use firstcome_domain::{Action, Done, Outcome, ProductId, SaleId, View as _};

use super::catalogue::{is_visible, missing};
use crate::openapi::spec::IfMatch;
use crate::pipeline::call::{Call, Read, unexpected};
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { tag: "reminders", if_match: IfMatch::Unused }

    /// Books a reminder mail for about an hour before the sale opens, and keeps the caller's session
    /// open until after the opening. If the id is that of a variant's sale, the mail shows that variant.
    /// `status` says whether a mail will be sent.
    book_reminder { codes: &[SaleOpen, SaleClosed, ProductDiscontinued] } => book;

    /// Returns the caller's reminder of a sale's opening. The reminder is deleted when the sale opens
    /// or closes.
    get_reminder => get;

    /// Cancels the caller's reminder of a sale's opening.
    cancel_reminder => cancel;

    /// Asks to be notified of a product's next public sale. Drafts and sales with access codes do not
    /// count as public. Once there is such a sale, the request becomes a reminder of its opening, or a
    /// single mail if it opens within an hour. If the id is that of a variant, the mail shows that
    /// variant.
    ask_for_next_drop { codes: &[ProductDiscontinued] } => ask;

    /// Returns the caller's request to hear of a product's next sale.
    get_next_drop_request => get_request;

    /// Cancels the caller's request to hear of a product's next sale.
    cancel_next_drop_request => cancel_request;
}

async fn book(call: Call) -> Result<ApiResponse, Problem> {
    let command = ReminderBook { sale: call.id()?, session: call.caller()?.session };
    let reply = call.propose(Action::ReminderBook(command)).await.map_err(|problem| {
        if problem.code() == Code::SaleOpen {
            problem.detail("The sale has opened, so it is too late for a reminder.")
        } else {
            problem
        }
    })?;
    let Outcome::Done(Done::Reminder(booking)) = &reply.outcome else {
        return Err(unexpected(&reply));
    };
    call.wrote(&ReminderBody::of(booking), &reply)
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let id: SaleId = call.id()?;
    let caller = call.caller()?;
    let now = call.now();
    let read = call.read(|view| {
        let sale = view
            .get::<Sale>(id)
            .filter(|sale| !sale.is_over(now) && is_visible(view, sale, false))?;
        let reminder = view.get::<SaleReminder>((sale.whole(), caller.id))?;
        Booking::of(view, &reminder, caller.session)
    });
    let Read { value, revision } = read.await?;
    call.shown(&ReminderBody::of(&value.ok_or_else(|| missing("reminder").at(revision))?), revision)
}

async fn cancel(call: Call) -> Result<ApiResponse, Problem> {
    let reply = call.propose(Action::ReminderCancel(ReminderCancel { sale: call.id()? })).await?;
    call.wrote(&(), &reply)
}

async fn ask(call: Call) -> Result<ApiResponse, Problem> {
    let reply = call.propose(Action::NextDropAsk(NextDropAsk { product: call.id()? })).await?;
    let Outcome::Done(Done::NextDropRequest(request)) = &reply.outcome else {
        return Err(unexpected(&reply));
    };
    call.wrote(&NextDropRequestBody::of(request), &reply)
}

async fn get_request(call: Call) -> Result<ApiResponse, Problem> {
    let id: ProductId = call.id()?;
    let caller = call.caller()?;
    let read = call.read(|view| {
        let product = view.get::<Product>(id)?;
        view.get::<NextDropRequest>((caller.id, whole_product(&product)))
    });
    let Read { value, revision } = read.await?;
    let request = value.ok_or_else(|| missing("reminder").at(revision))?;
    call.shown(&NextDropRequestBody::of(&request), revision)
}

async fn cancel_request(call: Call) -> Result<ApiResponse, Problem> {
    let command = NextDropCancel { product: call.id()? };
    call.wrote(&(), &call.propose(Action::NextDropCancel(command)).await?)
}
