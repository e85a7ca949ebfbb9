//! A child process of `bench opening` that runs some thousands of simulated browsers. It reads its
//! commands from standard input, and ends when that is closed.

use std::rc::Rc;
use std::time::Duration;

use anyhow::anyhow;
use firstcome_terminal::exit::Exit;
use firstcome_terminal::{output, rfc3339};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::sync::oneshot;
use tokio::task::{JoinHandle, LocalSet, spawn_local, yield_now};
use tokio::time::{Instant, sleep_until};

use super::browser::{Browser, Site};
use super::buyer;
use super::protocol::{Assignment, Buyer, Step};

/// How many browsers load the page at the same time.
const VISITS_AT_ONCE: usize = 16;

/// A buyer who has the sale's page open.
struct Visitor {
    delay: Duration,
    /// Tells the simulated buyer to click. The message carries the time at which the sale opens.
    signal: oneshot::Sender<Instant>,
    /// The buyer's task. It returns the browser, so that the connection stays open after the task ends.
    task: JoinHandle<Browser>,
}

#[derive(Default)]
struct Crowd {
    site: Option<Rc<Site>>,
    visitors: Vec<Visitor>,
    finished: Vec<Browser>,
}

/// Runs a child process of `bench opening`, which simulates a share of the browsers.
pub async fn run() -> anyhow::Result<Exit> {
    let files = getrlimit(Resource::Nofile);
    setrlimit(Resource::Nofile, Rlimit { current: files.maximum, ..files })?;
    LocalSet::new().run_until(take_steps()).await?;
    Ok(Exit::Done)
}

async fn take_steps() -> anyhow::Result<()> {
    let mut lines = BufReader::new(tokio::io::stdin()).lines();
    let mut crowd = Crowd::default();
    while let Some(line) = lines.next_line().await? {
        tokio::select! {
            done = crowd.take(serde_json::from_str(&line)?) => done?,
            // The parent process sends no command while it waits for a reply, so this branch fires only
            // when the parent has ended and closed stdin.
            _ = lines.next_line() => break,
        }
        let tally = crowd.site.as_ref().map_or_default(|site| site.tally.take());
        output::line(&serde_json::to_string(&tally)?);
    }
    Ok(())
}

impl Crowd {
    async fn take(&mut self, step: Step) -> anyhow::Result<()> {
        match step {
            Step::Visit(assignment) => self.visit(assignment).await,
            Step::Count => Ok(()),
            Step::Click { opens_at_ms } => self.click(opens_at_ms).await,
        }
    }

    async fn visit(&mut self, assignment: Assignment) -> anyhow::Result<()> {
        let Assignment { nodes, sale_id, are_connected, buyers } = assignment;
        let site = Rc::new(Site::new(nodes)?);
        let sale_id = Rc::from(sale_id);
        let visits = stream::iter(buyers).map(|buyer| visit(&site, &sale_id, buyer, are_connected));
        self.visitors = visits.buffered(VISITS_AT_ONCE).try_collect().await?;
        self.site = Some(site);
        Ok(())
    }

    async fn click(&mut self, opens_at_ms: i64) -> anyhow::Result<()> {
        let ahead_ms = u64::try_from(opens_at_ms - rfc3339::now_ms()).unwrap_or(0);
        let opens_at = Instant::now() + Duration::from_millis(ahead_ms);
        let mut tasks = Vec::new();
        for visitor in std::mem::take(&mut self.visitors) {
            sleep_until(opens_at + visitor.delay).await;
            visitor.signal.send(opens_at).map_err(|_| anyhow!("a buyer has left"))?;
            tasks.push(visitor.task);
            // Yield, so that this process, even when it is behind schedule, serves its open connections
            // before it opens more. Otherwise a node would treat those connections as stalled clients.
            yield_now().await;
        }
        for task in tasks {
            self.finished.push(task.await?);
        }
        Ok(())
    }
}

/// Loads the sale's page for a buyer, and spawns a task that submits the buy form when it is signaled
/// that the sale has opened.
async fn visit(
    site: &Rc<Site>,
    sale_id: &Rc<str>,
    buyer: Buyer,
    is_connected: bool,
) -> anyhow::Result<Visitor> {
    let mut browser = Browser::new(Rc::clone(site), buyer.number, buyer.token);
    let visited = buyer::visit(&mut browser, sale_id).await;
    let mut form = visited.map_err(|reason| anyhow!("cannot load the sale's page: {reason}"))?;
    if let Some(size) = &buyer.size {
        form = form.with(&[("target", size)]);
    }
    if !is_connected {
        browser.disconnect();
    }
    let (signal, signaled) = oneshot::channel();
    let sale_id = Rc::clone(sale_id);
    let task = spawn_local(async move {
        let opened_at = tokio::select! {
            opened_at = signaled => opened_at,
            never = Box::pin(buyer::wait(&mut browser, &sale_id)), if is_connected => match never {},
        };
        if let Ok(opened_at) = opened_at {
            buyer::click(&mut browser, &form, opened_at).await;
        }
        browser
    });
    Ok(Visitor { delay: Duration::from_micros(buyer.delay_us), signal, task })
}
