//! Faults on a simulated wide-area network. Each hits one host, once in a run. The latency between
//! the hosts applies throughout.

use std::thread;
use std::time::Duration;

use anyhow::Context as _;
use serde_json::{Value, json};

use super::context::FaultContext;
use super::{FaultInjector, Nemesis, Outcome};
use crate::drive::admin_client::AdminClient;
use crate::drive::cluster::network::Traffic;
use crate::drive::cluster::wan::Wan;
use crate::drive::cluster::wan::relay::LinkFault;
use crate::drive::http_client::HttpClient;
use crate::record::http::Request;

/// How long the link is gone in a blip.
const BLIP: Duration = Duration::from_millis(300);
/// The size of a large write.
const LARGE_BYTES: usize = 2500;
/// The largest packet that passes under `large_packets`.
const PACKET_BYTES_MAX: usize = 1400;
/// The timeout of a request that must be sent, but whose response does not matter.
const SEND_LIMIT: Duration = Duration::from_secs(1);
/// The bandwidth of a slow node's link.
const SLOW_BITS_PER_SECOND: u32 = 1_000_000;
/// The number of product writes that a slow node misses: 1.5 MB, or 12 s on its link. A debug build
/// would take too long to write the same amount of orders.
const BACKLOG_PRODUCTS: usize = 600;
/// Each write takes a round trip or two, so several are in flight.
const BACKLOG_WRITERS: usize = 12;

/// The fault of one of the nemeses for which [`Nemesis::is_wan`] holds.
pub(super) struct HostFault {
    nemesis: Nemesis,
    node: usize,
    before: Traffic,
}

impl HostFault {
    pub(super) fn new(nemesis: Nemesis, node: usize) -> Self {
        Self { nemesis, node, before: Traffic::default() }
    }

    fn break_link(&self, context: &FaultContext<'_>, fault: LinkFault) -> anyhow::Result<()> {
        wan(context)?.relay.set_fault(Some((self.node, fault)));
        Ok(())
    }
}

impl FaultInjector for HostFault {
    fn begin(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Value> {
        self.before = wan(context)?.relay.traffic();
        match self.nemesis {
            Nemesis::Blip => {
                self.break_link(context, LinkFault::Silent)?;
                thread::sleep(BLIP);
                context.cluster.network.heal_all()?;
            }
            Nemesis::ClosedPort => {
                let port = context.cluster.node(self.node)?.peer.port();
                self.break_link(context, LinkFault::ClosedPort(port))?;
            }
            Nemesis::LargePackets => {
                self.break_link(context, LinkFault::BytesMax(PACKET_BYTES_MAX))?;
                // The link now drops large packets, but purchases produce a large Raft append only when
                // several are batched. This write is large enough by itself, so it gets no response.
                let request = large_write(&context.live.staff, "large");
                _ = HttpClient::new(SEND_LIMIT)
                    .send(context.cluster.node(self.node)?.api, &request);
            }
            Nemesis::SlowNode => {
                context.cluster.kill(self.node)?;
                write_backlog(context)?;
                self.break_link(context, LinkFault::BitsPerSecond(SLOW_BITS_PER_SECOND))?;
                context.start(self.node)?;
                return Ok(json!({"entries_behind": BACKLOG_PRODUCTS}));
            }
            Nemesis::Vanish => {
                self.break_link(context, LinkFault::Silent)?;
                wan(context)?.set_plugged(self.node, false)?;
            }
            // Latency is the only fault.
            _ => {}
        }
        Ok(Value::Null)
    }

    fn end(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Outcome> {
        let now = wan(context)?.relay.traffic();
        wan(context)?.set_plugged(self.node, true)?;
        context.cluster.network.heal_all()?;
        let seen = Traffic {
            carried: now.carried - self.before.carried,
            lost: now.lost - self.before.lost,
            slowed: now.slowed - self.before.slowed,
        };
        let took_effect = match self.nemesis {
            Nemesis::Distance => seen.carried > 0,
            Nemesis::SlowNode => seen.slowed > 0,
            _ => seen.lost > 0,
        };
        Ok(Outcome { took_effect, seen: json!(seen) })
    }
}

fn wan<'c>(context: &'c FaultContext<'_>) -> anyhow::Result<&'c Wan> {
    Wan::of(&*context.cluster.network).context("the nodes are not on distant hosts")
}

/// Creates many large products at the leader, so that a stopped follower falls far behind.
fn write_backlog(context: &FaultContext<'_>) -> anyhow::Result<()> {
    let api = context.cluster.node(context.leader().context("no leader")?)?.api;
    let staff = &context.live.staff;
    let write = |writer: usize| {
        let mut admin = AdminClient::new(staff.clone());
        (writer..BACKLOG_PRODUCTS).step_by(BACKLOG_WRITERS).try_for_each(|number| {
            admin.write(api, &large_write(staff, &format!("backlog-{number}"))).map(drop)
        })
    };
    thread::scope(|scope| {
        let writers: Vec<_> =
            (0..BACKLOG_WRITERS).map(|writer| scope.spawn(move || write(writer))).collect();
        writers.into_iter().try_for_each(|it| it.join().ok().context("a writer panicked")?)
    })
}

/// Builds a request that creates a product with a long description. `staff` is the access token.
fn large_write(staff: &str, key: &str) -> Request {
    let body = json!({"name": key, "description": "x".repeat(LARGE_BYTES),
        "price": {"amount": 1000, "currency": "KRW"}, "stock": 0, "no_shipping": true});
    Request::post("/v1/admin/products", staff, key, body)
}
