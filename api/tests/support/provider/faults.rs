//! Applies a test's faults, gates and rate limit to the requests that a stand-in receives.

use std::sync::Arc;
use std::time::{Duration, Instant};

use firstcome_stand_ins::{Books, CaptureFault, Error, Operation, Request, Response};
use parking_lot::Mutex;

use super::{Fault, Seen, State};

type Shared<B> = Arc<Mutex<State<B>>>;

/// Returns the status and body for a request, or `None` to break the connection.
pub(super) async fn respond<B: Books>(state: Shared<B>, request: Request) -> Option<(u16, String)> {
    let error = |error| state.lock().account.books().error(error);
    let fault = state.lock().receive(&request);
    let response = match fault {
        Some(Fault::DropBefore) => return None,
        Some(Fault::TooMany) => error(Error::RateLimit),
        Some(Fault::Refuse(status @ (409 | 429 | 503), code)) => error(Error::Other(status, code)),
        _ => {
            state.lock().running += 1;
            // Run in a separate task, because a provider keeps processing after its client has
            // disconnected.
            let running = tokio::spawn(run(Arc::clone(&state), request.clone(), fault));
            if matches!(fault, Some(Fault::Late(_))) {
                return None;
            }
            running.await.ok()?
        }
    };
    if fault == Some(Fault::DropAfter) {
        return None;
    }
    let status = response.0;
    let mut text = response.1.to_string();
    state.lock().exchanges.push((request, response));
    if fault == Some(Fault::Malformed) {
        text = text.chars().take(text.len() / 3).collect();
    }
    Some((status, text))
}

/// Executes a request after its delay and its gate, unless it is refused or replayed.
async fn run<B: Books>(state: Shared<B>, request: Request, fault: Option<Fault>) -> Response {
    if let Some(Fault::Late(ms)) = fault {
        tokio::time::sleep(Duration::from_millis(ms)).await;
    }
    let admitted = state.lock().account.begin(&request);
    let response = if let Err(response) = admitted {
        response
    } else {
        if let Some(Fault::Delay(ms)) = fault {
            tokio::time::sleep(Duration::from_millis(ms)).await;
        }
        let operation = state.lock().account.books().operation(&request);
        let gate = state.lock().gates.get(&operation).cloned();
        if let Some(gate) = gate
            && let Ok(permit) = gate.acquire().await
        {
            permit.forget();
        }
        state.lock().execute(&request, fault)
    };
    state.lock().running -= 1;
    response
}

impl<B: Books> State<B> {
    /// Records a call, and returns the fault to inject into it, if any.
    fn receive(&mut self, request: &Request) -> Option<Fault> {
        let operation = self.account.books().operation(request);
        let payment = payment_in(request);
        let key = request.header("idempotency-key").map(str::to_owned);
        self.seen.push(Seen { operation, payment: payment.clone(), key });
        let names = [Some(payment).filter(|it| !it.is_empty()), Some(String::new())];
        let scripted = names.into_iter().flatten().fold(None, |found, name| {
            let count = self.counts.entry((name.clone(), operation)).or_default();
            *count += 1;
            found.or(self.script.get(&(name, operation, *count - 1)).copied())
        });
        scripted.or(self.outage).or_else(|| self.is_over_limit(operation).then_some(Fault::TooMany))
    }

    /// A token bucket that holds the requests of one second.
    fn is_over_limit(&mut self, operation: Operation) -> bool {
        let Some(rate) = self.rate else { return false };
        let now = Instant::now();
        let (tokens, at) = self.buckets.entry(operation).or_insert((rate, now));
        *tokens = rate.mul_add((now - *at).as_secs_f64(), *tokens).min(rate);
        *at = now;
        let is_over = *tokens < 1.0;
        if !is_over {
            *tokens -= 1.0;
        }
        is_over
    }

    /// Executes a request, and keeps the response for its key, whether it is an error or not.
    fn execute(&mut self, request: &Request, fault: Option<Fault>) -> Response {
        let books = self.account.books();
        let response = match fault {
            Some(Fault::Refuse(status, code)) => books.error(Error::Other(status, code)),
            Some(Fault::FailBefore) => books.error(Error::Internal),
            Some(Fault::FailAfter) => {
                books.execute(request, None);
                books.error(Error::Internal)
            }
            Some(Fault::Decline) => books.execute(request, Some(CaptureFault::Decline)),
            Some(Fault::WrongAmount) => books.execute(request, Some(CaptureFault::WrongAmount)),
            _ => books.execute(request, None),
        };
        self.account.finish(request, &response);
        response
    }
}

/// Returns the first payment id in a request's path, query or body, or an empty string. The
/// stand-ins' object ids contain the payment id, so that fault scripts can target one payment.
fn payment_in(request: &Request) -> String {
    let texts = [&request.path, &request.query, &request.body];
    let found = texts.into_iter().find_map(|text| text.get(text.find("pay_")?..)?.get(..30));
    found.unwrap_or_default().to_owned()
}
