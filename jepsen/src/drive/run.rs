//! Executes one run. Clients send requests to the nodes while a nemesis injects faults. Then the
//! faults are healed, the cluster idles, new buyers buy all remaining units, and each node's data
//! is dumped. Finally the nodes are stopped, their files are inspected, and the checkers judge the
//! run.

use std::fs::{self, File};
use std::io::BufWriter;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};

use crate::drive::admin_client::AdminClient;
use crate::drive::binary;
use crate::drive::client_loop::{CLIENT_DEADLINE, ClientLoop, LiveRun, client_loops};
use crate::drive::cluster::network::Backend;
use crate::drive::cluster::process::Cluster;
use crate::drive::cluster::wan::Wan;
use crate::drive::crowd;
use crate::drive::final_phase;
use crate::drive::inspection;
use crate::drive::nemesis::timed_stock::TimedStock;
use crate::drive::nemesis::{self, Nemesis};
use crate::drive::people::{self, People};
use crate::drive::probe;
use crate::drive::provider::Provider;
use crate::drive::provider::other_shop::OtherShop;
use crate::drive::resume;
use crate::drive::steady_buyer::SteadyBuyer;
use crate::drive::workload::{self, Kind, Mailbox, Workload, WorkloadConfig};
use crate::judge::check::{Evidence, Judgement, Verdict, judge};
use crate::judge::check::{availability, recovery};
use crate::record::call_off;
use crate::record::invocation::Customer;
use crate::record::json_file::write_json;
use crate::record::payment;
use crate::record::purchase;
use crate::record::recorder::Recorder;
use crate::record::run_event::{NODE_EXITED, NOT_RECOVERED, RECOVERED, STILL_OPEN, UNEXPECTED};
use crate::record::run_metadata::{self, RunMetadata};
use crate::report;
use crate::seed::Seed;

/// The number of customers per client. A customer is not used again after a lost response.
const CUSTOMERS: usize = 150;
/// The number of unused customers reserved for the final sell-out. Each may buy from every sale.
const FRESH: usize = 100;
/// Time limit of the first election on a busy machine.
const START_LIMIT: Duration = Duration::from_secs(30);
/// The minimum time that clients get to complete their open requests. A long run allows a tenth of
/// its length instead, because clients may list every sale at the end.
const CLOSE_LIMIT: Duration = Duration::from_mins(1);

/// The parameters of a run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The product's binary.
    pub binary: PathBuf,
    /// What the clients do.
    pub workload: Kind,
    /// Which faults are injected.
    pub nemesis: Nemesis,
    /// How many nodes.
    pub nodes: usize,
    /// How long the clients run.
    pub seconds: u64,
    /// How long no request is sent between the last fault and the final phase.
    pub calm_seconds: u64,
    /// Source of all randomness.
    pub seed: u64,
    /// Directory for run directories.
    pub store: PathBuf,
    /// How faults are injected.
    pub options: nemesis::capabilities::FaultOptions,
    /// Keeps the data directories even if the verdict is true.
    pub keep: bool,
    /// Continues with the data directories of this run, which are moved.
    pub previous: Option<PathBuf>,
    /// The arguments of `jepsen`.
    pub arguments: Vec<String>,
}

/// Executes and judges a run. Returns the run directory and the judgement.
pub fn run(plan: &Plan) -> anyhow::Result<(PathBuf, Judgement)> {
    let binary = plan.options.fault_binary.as_ref().unwrap_or(&plan.binary);
    match &plan.options.fault_binary {
        Some(binary) => binary::ensure_built(binary, "--fault-binary", binary::BUILD_FAULT)?,
        None => binary::ensure_built(binary, "--binary", binary::BUILD)?,
    }
    let binary_sha256 = run_metadata::sha256(binary)?;
    let dir = directory(plan)?;
    let mut options = plan.options.clone();
    let has_late_outcomes = payment::has_late_outcomes(plan.workload.name());
    let provider = plan
        .workload
        .pays()
        .then(|| Provider::start(Seed::of(plan.seed, 3_000), has_late_outcomes))
        .transpose()?;
    let other_shop = (plan.workload == Kind::OtherShop)
        .then(|| OtherShop::start(Seed::of(plan.seed, 3_000)))
        .transpose()?;
    let settings = provider.as_ref().map(|it| it.settings(&dir));
    if let Some(settings) = settings.or_else(|| other_shop.as_ref().map(|it| it.settings(&dir))) {
        options.set.extend(settings?);
        // The provider listens on loopback, which nodes in namespaces cannot reach.
        if options.network == Backend::Netns {
            options.network = Backend::Proxy;
        }
    }
    if plan.workload == Kind::Draw || plan.nemesis.is_wan() {
        options.set.push("beacon.relays=".to_owned());
    }
    let (mut cluster, capabilities) =
        nemesis::capabilities::prepare(plan.nemesis, &options, &plan.binary, plan.nodes, &dir)?;
    if let Some(previous) = &plan.previous {
        resume::take_data(previous, &dir)?;
    }
    let drawn = nemesis::plan::draw(&nemesis::plan::PlanRequest {
        nemesis: plan.nemesis,
        advances: plan.workload.ends_holds(),
        pays: provider.is_some(),
        steps: plan.workload.steps(),
        seconds: plan.seconds,
        nodes: plan.nodes,
        capabilities,
        seed: Seed::of(plan.seed, 1_000),
    });
    let faults = drawn.faults;
    let mut metadata = describe(plan, &cluster, binary_sha256)?;
    (metadata.required, metadata.missing, metadata.without) =
        (drawn.required, drawn.missing, drawn.without);
    // Some combinations of workload and nemesis cannot run. A nemesis that copies the data needs
    // the timers in the copy to stay pending until it is restored. An upgrade starts on an older
    // binary, which lacks the commands that the newer workloads use.
    let is_upgrade = plan.nemesis == Nemesis::Upgrade;
    let is_left_out = match plan.workload {
        Kind::Variants | Kind::Draw => plan.nemesis.takes_copies(),
        Kind::CallOff | Kind::Withdrawal | Kind::OtherShop => {
            plan.nemesis.takes_copies() || is_upgrade
        }
        _ => false,
    };
    if is_left_out {
        let workload = plan.workload.name();
        let nemesis = plan.nemesis.name();
        metadata.missing.push(format!("{workload} does not run under {nemesis}"));
    } else if matches!(plan.workload, Kind::Variants | Kind::Draw | Kind::OtherShop) {
        cluster.has_test_clock = true;
    }
    write_json(&dir.join("test.json"), &metadata)?;
    write_json(&dir.join("plan.json"), &faults)?;
    let staff = cluster.run(&["token", "--role", "admin", "--ttl", "7200"])?.trim().to_owned();
    let mut customers = customers(&cluster, plan.nodes)?;
    let fresh = customers.split_off(customers.len().saturating_sub(FRESH));

    let nodes: Vec<_> =
        cluster.founders().iter().map(|node| (node.name.clone(), node.api)).collect();
    let api = nodes.first().context("no node")?.1;
    let history = BufWriter::new(File::create(dir.join("history.jsonl"))?);
    let recorder = Recorder::new(history, &name_of(&dir))?;
    metadata.started_unix_ms = run_metadata::unix_ms()?;
    let live = LiveRun { recorder, nodes, staff: staff.clone(), done: AtomicBool::new(false) };
    let round_trip_ms = plan.options.round_trip.or(plan.nemesis.round_trip_ms());
    set_round_trip(&cluster, round_trip_ms.unwrap_or(0));
    for at in 0..plan.nodes {
        cluster.start(at)?;
    }
    if let Err(error) = cluster.wait_ready(START_LIMIT) {
        // A failed start is a product bug if the run resumes earlier data or uses distant hosts.
        // Any other start may fail because of this machine.
        let must_work = plan.previous.is_some() || Wan::of(&*cluster.network).is_some();
        ensure!(must_work, "the cluster did not start: {error:#}");
        live.record_event(NOT_RECOVERED, json!(format!("{error:#}")));
        return stop_and_judge(plan, cluster, &live, &TimedStock::default(), dir);
    }
    let mut admin = AdminClient::new(staff.clone());
    if let Some(previous) = &plan.previous {
        let state = admin.hashes(api, plan.nodes)?;
        for lost in resume::missing_state(previous, &state)? {
            live.record_event(UNEXPECTED, json!({"what": lost}));
        }
        metadata.baseline = state.0;
    }
    metadata.feature_level = admin.feature_level(api)?;
    let (product, opens_at) = admin.set_up(api)?;
    if plan.workload == Kind::Withdrawal && !is_left_out {
        admin.offer_withdrawal(api)?;
    }
    let other_shop = other_shop.filter(|_| !is_left_out);
    if let Some(shop) = &other_shop {
        admin.use_external_checkout(api)?;
        shop.take_payments(live.nodes.iter().map(|it| it.1).collect());
    }
    let timed = if plan.nemesis.takes_copies() {
        TimedStock::set_up(&cluster, &mut admin, &name_of(&dir), plan.seconds + plan.calm_seconds)?
    } else {
        TimedStock::default()
    };
    // On distant hosts, `clicks` measures availability itself, and needs its quiet phase.
    let mut steady_buyers = Vec::new();
    if !(plan.workload == Kind::Clicks && plan.nemesis.is_wan()) {
        let create = purchase::create_product(&staff, &format!("{}-steady", name_of(&dir)));
        let created = admin.write(api, &create)?;
        let product = created["id"].as_str().context("a product without id")?;
        steady_buyers = steady_buyers_of(product, &cluster)?;
        metadata.steady_product = Some(product.to_owned());
    }
    write_json(&dir.join("test.json"), &metadata)?;
    let mut mail = Mailbox::new(cluster.nodes.iter().map(|node| node.data_dir.clone()));
    let seed = plan.seed;
    let nodes = plan.nodes;
    let mut config = WorkloadConfig {
        seed,
        nodes,
        customers,
        staff,
        product,
        opens_at,
        mail: mail.clone(),
        provider: payment::Provider::Toss,
    };
    let people = (plan.workload == Kind::CallOff && !is_left_out).then(|| {
        let count = workload::PEOPLE * config.buyers();
        let run = metadata.started_unix_ms;
        People::sign_up(count, &format!("r{run}"), (&live.nodes, &live.staff), &mail)
    });
    let people = people.transpose()?;
    if let Some(people) = &people {
        config.customers = people.customers();
    }
    let visitors = if plan.workload == Kind::Pages { crowd::BUYERS } else { 0 };
    let visitors: Vec<_> = config.customers.iter().take(visitors).cloned().collect();
    let mut workload = plan.workload.workload(config);
    if is_left_out {
        workload.close();
    }
    let workload = Mutex::new(workload);

    let faults = (faults.as_slice(), metadata.required.as_slice());
    let clients = Clients { workload: &workload, visitors, steady_buyers };
    let recovered =
        run_clients_and_faults(plan, faults, &mut cluster, (&live, &mut admin), &clients, &dir);
    // Remove the latency, because the final phase sends many requests one after another.
    set_round_trip(&cluster, 0);
    live.recorder.close()?;
    let recovered = recovered?;
    if recovered {
        thread::sleep(Duration::from_secs(plan.calm_seconds));
        if !complete_open_requests(plan, &live, &workload) {
            live.record_event(STILL_OPEN, json!(format!("after {:?}", close_limit(plan))));
        }
        if let Err(error) = timed.settle(&mut admin, api) {
            live.record_event(UNEXPECTED, json!({"what": format!("{error:#}")}));
        }
    }
    let workload = workload.into_inner().unwrap_or_else(PoisonError::into_inner);
    if let (true, Some(people)) = (recovered, &people) {
        if let Err(error) = people::wait_for_call_offs(&mut admin, api, &workload.sales()) {
            live.record_event(UNEXPECTED, json!({"what": format!("{error:#}")}));
        }
        let results = people.results(&mut admin, api, &workload.sales(), &mut mail)?;
        write_json(&dir.join(call_off::RESULTS), &results)?;
    }
    if let (true, Some(provider)) = (recovered, &provider) {
        if let Err(error) = final_phase::settle_payments(&mut admin, api, provider) {
            live.record_event(UNEXPECTED, json!({"what": format!("{error:#}")}));
        }
        write_json(&dir.join(payment::BOOKS), &provider.charges())?;
    } else if let (true, Some(shop)) = (recovered, &other_shop) {
        if let Err(error) = final_phase::settle_links(&mut admin, api, shop) {
            live.record_event(UNEXPECTED, json!({"what": format!("{error:#}")}));
        }
        write_json(&dir.join(payment::BOOKS), &shop.charges())?;
    } else if recovered && !plan.workload.is_for_wan() {
        if let Err(error) = final_phase::sell_out(&live, &mut admin, &workload.sales(), &fresh) {
            live.record_event("sell_out_failed", json!(format!("{error:#}")));
        }
        if plan.workload == Kind::Draw {
            final_phase::read_outcomes(&live, &workload.sales());
        }
        if let Err(error) = check_serves(&cluster, &mut admin, &name_of(&dir), "sell-out") {
            live.record_event(UNEXPECTED, json!({"what": format!("after the sell-out {error:#}")}));
        }
    }
    // Dump a broken cluster too: the nodes that still answer may help with the diagnosis.
    let sales = workload.sales();
    let products = workload.products();
    if let Err(error) = final_phase::dump(
        &live,
        &mut admin,
        &sales,
        &products,
        &timed.pools(),
        &dir,
        metadata.baseline,
    ) {
        live.record_event("dump_failed", json!(format!("{error:#}")));
    }
    stop_and_judge(plan, cluster, &live, &timed, dir)
}

/// Stops the nodes and judges the run. No fault has been injected since the cluster was healed, so
/// a node that exits by itself or stops uncleanly is an error.
fn stop_and_judge(
    plan: &Plan,
    mut cluster: Cluster,
    live: &LiveRun,
    timed: &TimedStock,
    dir: PathBuf,
) -> anyhow::Result<(PathBuf, Judgement)> {
    fs::create_dir_all(dir.join("dump"))?;
    for (at, exit) in cluster.take_exited()? {
        let node = cluster.node(at)?;
        if node.is_wanted {
            live.record_event(
                NODE_EXITED,
                json!({"node": node.name, "exit": exit, "explained": false}),
            );
        }
    }
    if let Err(error) = cluster.stop() {
        live.record_event(UNEXPECTED, json!({"what": format!("{error:#}")}));
    }
    nemesis::restore::restore_copies(&mut cluster, live, timed, &dir)?;
    live.recorder.close()?;
    inspection::inspect(&cluster, &dir)?;
    let judgement = rejudge(&dir)?;
    if judgement.verdict == Verdict::True && !plan.keep {
        drop(cluster); // This also unmounts any small disks.
        fs::remove_dir_all(dir.join("data")).context("cannot remove the data directories")?;
        nemesis::restore::remove_copies(&dir)?;
    }
    Ok((dir, judgement))
}

/// Judges a run directory, and writes `results.json` and `report.html` into it.
pub fn rejudge(dir: &Path) -> anyhow::Result<Judgement> {
    let evidence = Evidence::read(dir)?;
    let judgement = judge(&evidence);
    write_json(&dir.join("results.json"), &judgement)?;
    report::write(dir, &evidence, &judgement)?;
    Ok(judgement)
}

fn describe(plan: &Plan, cluster: &Cluster, binary_sha256: String) -> anyhow::Result<RunMetadata> {
    Ok(RunMetadata {
        workload: plan.workload.name().into(),
        nemesis: plan.nemesis.name().into(),
        seconds: plan.seconds,
        seed: plan.seed,
        nodes: plan.nodes,
        feature_level: 0,
        calm_seconds: plan.calm_seconds,
        binary: plan.options.fault_binary.as_ref().unwrap_or(&plan.binary).display().to_string(),
        network: nemesis::capabilities::network_word(plan.nemesis, &plan.options).into(),
        required: Vec::new(),
        missing: Vec::new(),
        without: Vec::new(),
        version: cluster.run(&["--version"])?.trim().to_owned(),
        binary_sha256,
        commit: run_metadata::commit(),
        jepsen: env!("CARGO_PKG_VERSION").to_owned(),
        machine: run_metadata::machine(),
        previous: plan.previous.as_deref().map(|dir| dir.display().to_string()),
        started_unix_ms: 0,
        baseline: 0,
        steady_product: None,
        bug: plan.options.bug.clone(),
        arguments: plan.arguments.clone(),
    })
}

fn directory(plan: &Plan) -> anyhow::Result<PathBuf> {
    let now = run_metadata::utc_now()?;
    let workload = plan.workload.name();
    let nemesis = plan.nemesis.name();
    let dir = plan.store.join(format!("{now}-{workload}-{nemesis}-{}", plan.seed));
    fs::create_dir_all(&plan.store)
        .with_context(|| format!("cannot create {}", plan.store.display()))?;
    fs::create_dir(&dir).with_context(|| format!("cannot create {}", dir.display()))?;
    Ok(fs::canonicalize(dir)?)
}

/// The name of the run is that of its directory.
fn name_of(dir: &Path) -> String {
    dir.file_name().map_or_default(|name| name.to_string_lossy().into_owned())
}

/// Creates customers with their tokens; needs no running node.
fn customers(cluster: &Cluster, nodes: usize) -> anyhow::Result<Vec<Customer>> {
    let buyers = nodes * workload::PINNED + workload::ROAMING;
    let count = (CUSTOMERS * buyers + FRESH).to_string();
    let printed =
        cluster.run(&["token", "--role", "customer", "--ttl", "7200", "--count", &count])?;
    printed.lines().map(str::trim).filter(|line| !line.is_empty()).map(customer).collect()
}

/// Creates a new customer for each node, who will keep buying `product` there.
fn steady_buyers_of(product: &str, cluster: &Cluster) -> anyhow::Result<Vec<SteadyBuyer>> {
    let mut buyers = Vec::new();
    for node in cluster.founders() {
        let token = cluster.run(&["token", "--role", "customer", "--ttl", "7200"])?;
        buyers.push(SteadyBuyer {
            node: node.name.clone(),
            api: node.api,
            token: token.trim().to_owned(),
            product: product.to_owned(),
        });
    }
    Ok(buyers)
}

/// Reads the customer of a token. Checking the signature is up to the nodes.
fn customer(token: &str) -> anyhow::Result<Customer> {
    let claims = token.split('.').nth(1).context("a token without claims")?;
    let claims: Value = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(claims)?)?;
    let id = claims.get("sub").and_then(Value::as_str).context("a token without sub")?;
    Ok(Customer { id: id.to_owned(), token: token.to_owned() })
}

fn set_round_trip(cluster: &Cluster, ms: u64) {
    if let Some(wan) = Wan::of(&*cluster.network) {
        wan.relay.set_round_trip(Duration::from_millis(ms));
    }
}

/// Returns how long a client of the plan's workload waits for a response.
fn deadline(plan: &Plan) -> Duration {
    if plan.workload == Kind::Clicks { availability::BOUND } else { CLIENT_DEADLINE }
}

/// All clients that send requests while faults are injected.
struct Clients<'w> {
    workload: &'w Mutex<Box<dyn Workload>>,
    /// The customers who browse the storefront under the workload `pages`.
    visitors: Vec<Customer>,
    steady_buyers: Vec<SteadyBuyer>,
}

/// Runs clients and nemesis side by side until the time is up and everything is healed; returns
/// whether every node serves again.
fn run_clients_and_faults(
    plan: &Plan,
    faults: (&[nemesis::plan::PlannedFault], &[String]),
    cluster: &mut Cluster,
    (live, admin): (&LiveRun, &mut AdminClient),
    Clients { workload, visitors, steady_buyers }: &Clients<'_>,
    dir: &Path,
) -> anyhow::Result<bool> {
    let started = Instant::now();
    let clients = workload.lock().unwrap_or_else(PoisonError::into_inner).clients();
    thread::scope(|scope| {
        for (client, mut client_loop) in
            client_loops(live, clients, plan.seed, deadline(plan)).into_iter().enumerate()
        {
            scope.spawn(move || {
                client_loop.work(workload, client, &live.done);
                // The only client of `pages` has now opened the sale.
                if plan.workload == Kind::Pages {
                    let sales = workload.lock().unwrap_or_else(PoisonError::into_inner).sales();
                    if let Some(sale) = sales.first() {
                        crowd::run(live, &sale.id, visitors);
                    }
                }
            });
        }
        for buyer in steady_buyers {
            scope.spawn(move || buyer.run(live));
        }
        for (node, api) in &live.nodes {
            scope.spawn(move || probe::watch(live, node, *api));
        }
        let end = Duration::from_secs(plan.seconds);
        let carried_out = nemesis::executor::execute(faults, end, cluster, live, dir);
        let recovered = carried_out.map(|()| wait_until_served(cluster, admin, &name_of(dir)));
        if recovered.is_ok() {
            thread::sleep(end.saturating_sub(started.elapsed()));
        }
        live.done.store(true, Ordering::Relaxed);
        match &recovered {
            Ok(Ok(took)) => {
                live.record_event(RECOVERED, json!({"ms": took.as_millis().to_string()}));
            }
            Ok(Err(error)) => live.record_event(NOT_RECOVERED, json!(format!("{error:#}"))),
            Err(_) => {}
        }
        Ok(recovered?.is_ok())
    })
}

/// Waits until every node serves; returns how long that took.
fn wait_until_served(
    cluster: &mut Cluster,
    admin: &mut AdminClient,
    run: &str,
) -> anyhow::Result<Duration> {
    let healed = Instant::now();
    cluster.wait_ready(recovery::LIMIT)?;
    check_serves(cluster, admin, run, "heal")?;
    let took = healed.elapsed();
    ensure!(took < recovery::LIMIT, "it took {took:?}");
    Ok(took)
}

/// Checks that every node accepts a write and reads it back.
fn check_serves(
    cluster: &Cluster,
    admin: &mut AdminClient,
    run: &str,
    after: &str,
) -> anyhow::Result<()> {
    for node in cluster.founders() {
        admin
            .product(node.api, &format!("{run}-{after}-{}", node.name), 1)
            .and_then(|product| admin.get(node.api, &format!("/v1/products/{product}")))
            .with_context(|| format!("{} does not serve", node.name))?;
    }
    Ok(())
}

fn close_limit(plan: &Plan) -> Duration {
    // A sale created under a wrong clock opens up to a minute late, and clients wait for its draw.
    let limit = if plan.workload == Kind::Draw { CLOSE_LIMIT * 2 } else { CLOSE_LIMIT };
    limit.max(Duration::from_secs(plan.seconds / 10))
}

/// Lets every client complete its open requests; returns whether all did so in time.
fn complete_open_requests(
    plan: &Plan,
    live: &LiveRun,
    workload: &Mutex<Box<dyn Workload>>,
) -> bool {
    let clients = {
        let mut workload = workload.lock().unwrap_or_else(PoisonError::into_inner);
        workload.close();
        workload.clients()
    };
    let late = AtomicBool::new(false);
    let done = AtomicBool::new(false);
    thread::scope(|scope| {
        let late = &late;
        let done = &done;
        scope.spawn(move || {
            let until = Instant::now() + close_limit(plan);
            while !done.load(Ordering::Relaxed) {
                if Instant::now() >= until {
                    return late.store(true, Ordering::Relaxed);
                }
                thread::sleep(Duration::from_millis(50));
            }
        });
        let mut client_loops: Vec<(usize, ClientLoop<'_>)> =
            client_loops(live, clients, plan.seed.wrapping_add(1), deadline(plan))
                .into_iter()
                .enumerate()
                .collect();
        thread::scope(|scope| {
            for (client, client_loop) in &mut client_loops {
                scope.spawn(|| client_loop.work(workload, *client, late));
            }
        });
        done.store(true, Ordering::Relaxed);
    });
    !late.into_inner()
}
