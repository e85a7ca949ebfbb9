//! The relay that simulates distance between hosts. It delays each tunnelled packet by half the
//! round-trip time, and drops packets according to the active fault.
//!
//! Packets from one node to another stay in order.

use std::net::{SocketAddr, UdpSocket};
use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::thread;
use std::time::{Duration, Instant};

use crate::drive::cluster::network::Traffic;

/// The headers of VXLAN and Ethernet, before the IP packet.
const HEADER_BYTES: usize = 8 + 14;
/// A narrow link drops a packet that would wait longer than this, as a router's queue does.
const QUEUE_MAX: Duration = Duration::from_millis(300);
/// How often an idle relay checks whether it is still needed.
const POLL_EVERY: Duration = Duration::from_millis(200);

/// What is wrong with the link of one host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LinkFault {
    /// Nothing passes, in either direction.
    Silent,
    /// Nothing reaches this TCP port. Connections that the host opens still work.
    ClosedPort(u16),
    /// IP packets above this size are dropped silently.
    BytesMax(usize),
    /// The bandwidth to and from each other host is limited to this rate.
    BitsPerSecond(u32),
}

/// A running relay; dropping it ends its threads.
#[derive(Debug)]
pub struct Relay(Arc<Mutex<Line>>);

#[derive(Debug, Default)]
struct Line {
    round_trip: Duration,
    fault: Option<(usize, LinkFault)>,
    traffic: Traffic,
}

/// The fields of a packet that the relay uses to route or drop it.
#[derive(Clone, Copy, Debug)]
struct Packet {
    from: usize,
    to: usize,
    port: u16,
    bytes: usize,
}

/// The one-way packet queue from one node to another.
struct Lane {
    queue: Sender<(Instant, Vec<u8>)>,
    /// When a rate-limited link will have sent all queued packets.
    free_at: Instant,
}

impl Relay {
    /// Starts the threads that forward packets from `socket` to the nodes' tunnel addresses.
    pub fn start(socket: UdpSocket, tunnels: &[SocketAddr]) -> anyhow::Result<Self> {
        socket.set_read_timeout(Some(POLL_EVERY))?;
        let lanes_of_node = |_| tunnels.iter().map(|to| Lane::start(&socket, *to)).collect();
        let lanes = tunnels.iter().map(lanes_of_node).collect::<anyhow::Result<_>>()?;
        let line = Arc::default();
        let shared = Arc::downgrade(&line);
        thread::spawn(move || receive(&socket, &shared, lanes));
        Ok(Self(line))
    }

    /// Sets the round trip between any two nodes.
    pub fn set_round_trip(&self, round_trip: Duration) {
        locked(&self.0).round_trip = round_trip;
    }

    /// Applies a fault to the link of the node with the given index. `None` removes the fault.
    pub fn set_fault(&self, fault: Option<(usize, LinkFault)>) {
        locked(&self.0).fault = fault;
    }

    /// Returns the totals of bytes delivered, packets dropped, and packets delayed by a rate limit.
    pub fn traffic(&self) -> Traffic {
        locked(&self.0).traffic
    }
}

fn locked(line: &Mutex<Line>) -> MutexGuard<'_, Line> {
    line.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Reads packets from `socket` and queues them for delayed delivery, until the relay is dropped.
fn receive(socket: &UdpSocket, shared: &Weak<Mutex<Line>>, mut lanes: Vec<Vec<Lane>>) {
    let mut buffer = [0; 2048];
    while let Some(state) = shared.upgrade() {
        let Ok(count) = socket.recv(&mut buffer) else { continue };
        let datagram = &buffer[..count];
        let Some(packet) = Packet::read(datagram) else { continue };
        let Some(lane) = lanes.get_mut(packet.from).and_then(|it| it.get_mut(packet.to)) else {
            continue;
        };
        if let Some(due) = locked(&state).arrival(packet, Instant::now(), &mut lane.free_at) {
            // Ignores the result: the lane's thread runs until this sender is dropped.
            _ = lane.queue.send((due, datagram.to_vec()));
        }
    }
}

impl Lane {
    /// Spawns a thread that sends each queued packet to the address `to` when it is due.
    fn start(socket: &UdpSocket, to: SocketAddr) -> anyhow::Result<Self> {
        let socket = socket.try_clone()?;
        let (queue, queued) = mpsc::channel::<(Instant, Vec<u8>)>();
        thread::spawn(move || {
            for (due, datagram) in queued {
                thread::sleep(due.saturating_duration_since(Instant::now()));
                // A packet that cannot be sent is lost, and TCP sends it again.
                _ = socket.send_to(&datagram, to);
            }
        });
        Ok(Self { queue, free_at: Instant::now() })
    }
}

impl Packet {
    /// Parses a VXLAN datagram. Returns `None` if it is too short or does not carry IPv4. Assumes
    /// an IP header without options, which is all that nodes send.
    fn read(datagram: &[u8]) -> Option<Self> {
        let (headers, ip) = datagram.split_at_checked(HEADER_BYTES)?;
        let [.., to, _, _, _, _, _, from, 0x08, 0x00] = *headers else { return None };
        let port = u16::from_be_bytes([*ip.get(22)?, *ip.get(23)?]);
        Some(Self { from: from.into(), to: to.into(), port, bytes: ip.len() })
    }
}

impl Line {
    /// Returns when a packet sent at `now` arrives, or `None` if the current fault drops it.
    /// Updates the traffic counters and `free_at`, the time until which a rate-limited link is
    /// busy.
    fn arrival(&mut self, packet: Packet, now: Instant, free_at: &mut Instant) -> Option<Instant> {
        let fault = self.fault.filter(|(node, _)| [packet.from, packet.to].contains(node));
        let sent = match fault {
            Some((_, LinkFault::Silent)) => None,
            Some((node, LinkFault::ClosedPort(port))) => {
                ((packet.to, packet.port) != (node, port)).then_some(now)
            }
            Some((_, LinkFault::BytesMax(bytes))) => (packet.bytes <= bytes).then_some(now),
            Some((_, LinkFault::BitsPerSecond(_))) if *free_at > now + QUEUE_MAX => None,
            Some((_, LinkFault::BitsPerSecond(rate))) => {
                self.traffic.slowed += u64::from(*free_at > now);
                *free_at = now.max(*free_at) + Duration::from_secs(packet.bytes as u64 * 8) / rate;
                Some(*free_at)
            }
            None => Some(now),
        };
        match sent {
            Some(_) => self.traffic.carried += packet.bytes as u64,
            None => self.traffic.lost += 1,
        }
        sent.map(|sent| sent + self.round_trip / 2)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn packet(from: usize, to: usize, port: u16, bytes: usize) -> Packet {
        Packet { from, to, port, bytes }
    }

    /// Returns each packet's delay in ms, or `None` if it is dropped, when all are sent at once and
    /// node 1 has `fault`.
    fn arrivals(fault: LinkFault, packets: &[Packet]) -> Vec<Option<u128>> {
        let round_trip = Duration::from_millis(40);
        let mut line = Line { round_trip, fault: Some((1, fault)), ..Line::default() };
        let now = Instant::now();
        let mut free_at = now;
        let arrive = |it: &Packet| Some((line.arrival(*it, now, &mut free_at)? - now).as_millis());
        packets.iter().map(arrive).collect()
    }

    #[test]
    fn each_fault_drops_only_the_packets_that_it_matches() {
        let packets = [
            packet(0, 1, 9090, 1400),
            packet(0, 1, 50_000, 1401),
            packet(1, 0, 9090, 1401),
            packet(0, 2, 9090, 1401),
        ];
        let passes = Some(20);
        assert_eq!(arrivals(LinkFault::Silent, &packets), [None, None, None, passes]);
        assert_eq!(arrivals(LinkFault::ClosedPort(9090), &packets), [None, passes, passes, passes]);
        assert_eq!(arrivals(LinkFault::BytesMax(1400), &packets), [passes, None, None, passes]);
    }

    #[test]
    fn a_bandwidth_limited_link_delays_packets_and_drops_them_once_its_queue_is_full() {
        let arrivals = arrivals(LinkFault::BitsPerSecond(50_000), &[packet(0, 1, 9090, 1250); 3]);
        assert_eq!(arrivals, [Some(220), Some(420), None]);
    }

    #[test]
    fn the_relay_forwards_a_datagram_by_mac_address_and_delays_it_by_half_the_round_trip_time() {
        let [socket, first, second] = [(); 3].map(|()| UdpSocket::bind("127.0.0.1:0").unwrap());
        let address = socket.local_addr().unwrap();
        let tunnels = [&first, &second].map(|it| it.local_addr().unwrap());
        let relay = Relay::start(socket, &tunnels).unwrap();
        relay.set_round_trip(Duration::from_millis(100));
        let ethernet = [2, 0, 0, 0, 0, 1, 2, 0, 0, 0, 0, 0, 0x08, 0x00];
        let datagram = [&[0; 8][..], &ethernet, &[7; 40]].concat();
        let sent = Instant::now();
        first.send_to(&datagram, address).unwrap();
        second.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
        let mut buffer = [0; 100];
        let count = loop {
            match second.recv(&mut buffer) {
                Err(error) if error.kind() == std::io::ErrorKind::Interrupted => {}
                result => break result.unwrap(),
            }
        };
        assert!(sent.elapsed() >= Duration::from_millis(50));
        assert_eq!(buffer[..count], datagram);
        assert_eq!(relay.traffic().carried, 40);
    }
}
