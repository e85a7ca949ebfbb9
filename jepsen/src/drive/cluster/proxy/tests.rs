//! Tests every proxy mode against echo servers. The test acts as node 0 and dials node 1.

use std::io::ErrorKind;

use super::*;
use crate::drive::cluster::network::NoopNetwork;

/// Time limit for something that must happen.
const LIMIT: Duration = Duration::from_secs(20);
/// How long to wait to confirm that nothing arrives.
const SILENCE: Duration = Duration::from_millis(150);

/// A node that sends back what it gets.
fn echo() -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    thread::spawn(move || {
        for stream in listener.incoming() {
            let stream = stream.unwrap();
            thread::spawn(move || std::io::copy(&mut &stream, &mut &stream));
        }
    });
    address
}

fn two_nodes() -> (tempfile::TempDir, Proxy) {
    let dir = tempfile::tempdir().unwrap();
    let nodes = [echo(), echo()].map(|peer| Addresses { api: peer, peer }).to_vec();
    let proxy = Proxy::between(nodes, &dir.path().join("proxy.jsonl")).unwrap();
    (dir, proxy)
}

fn call(proxy: &Proxy) -> TcpStream {
    let stream = TcpStream::connect(proxy.dial(0, 1).unwrap()).unwrap();
    stream.set_read_timeout(Some(LIMIT)).unwrap();
    stream
}

#[track_caller]
fn echoes(stream: &mut TcpStream, text: &[u8]) {
    stream.write_all(text).unwrap();
    let mut back = vec![0; text.len()];
    stream.read_exact(&mut back).unwrap();
    assert_eq!(back, text);
}

/// Reads at most one byte, and returns the count. Unlike `read`, it retries when a signal
/// interrupts it, which happens when another test's child process ends.
fn read_byte(stream: &TcpStream) -> std::io::Result<usize> {
    stream.take(1).read_to_end(&mut Vec::new())
}

#[track_caller]
fn hears_nothing(stream: &TcpStream) {
    stream.set_read_timeout(Some(SILENCE)).unwrap();
    let error = read_byte(stream).unwrap_err();
    assert!(matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut), "{error}");
    stream.set_read_timeout(Some(LIMIT)).unwrap();
}

#[track_caller]
fn until(mut holds: impl FnMut() -> bool) {
    let end = Instant::now() + LIMIT;
    while !holds() {
        assert!(Instant::now() < end, "waited in vain");
        thread::sleep(Duration::from_millis(1));
    }
}

#[test]
fn a_healthy_link_forwards_and_counts_bytes_in_both_directions() {
    let (_dir, mut proxy) = two_nodes();
    echoes(&mut call(&proxy), &vec![7; 200_000]);
    assert_eq!(proxy.traffic(0, 1).unwrap().carried, 200_000);
    assert_eq!(proxy.traffic(1, 0).unwrap().carried, 200_000);
}

#[test]
fn a_connection_that_lost_bytes_in_a_blackhole_is_closed_when_the_link_is_healed() {
    let (_dir, mut proxy) = two_nodes();
    let mut stream = call(&proxy);
    echoes(&mut stream, b"before");
    proxy.cut(0, 1, CutMode::Blackhole).unwrap();
    stream.write_all(b"lost").unwrap();
    until(|| proxy.traffic(0, 1).unwrap().lost == 4);
    hears_nothing(&stream);
    assert_eq!(proxy.traffic(0, 1).unwrap().carried, 6);
    proxy.heal_all().unwrap();
    assert_eq!(read_byte(&stream).unwrap_or(0), 0, "its ends no longer agree");
    echoes(&mut call(&proxy), b"after");
}

#[test]
fn a_one_way_cut_lets_the_request_arrive_and_loses_the_answer() {
    let (_dir, mut proxy) = two_nodes();
    let mut stream = call(&proxy);
    proxy.cut(1, 0, CutMode::Blackhole).unwrap();
    stream.write_all(b"ask").unwrap();
    until(|| proxy.traffic(1, 0).unwrap().lost == 3);
    assert_eq!(proxy.traffic(0, 1).unwrap().carried, 3);
    hears_nothing(&stream);
}

#[test]
fn a_refusing_link_closes_open_connections_and_refuses_new_ones_until_healed() {
    let (_dir, mut proxy) = two_nodes();
    let mut stream = call(&proxy);
    echoes(&mut stream, b"before");
    proxy.cut(0, 1, CutMode::Refuse).unwrap();
    assert_eq!(read_byte(&stream).unwrap_or(0), 0);
    let at = proxy.dial(0, 1).unwrap();
    until(|| TcpStream::connect(at).is_err_and(|e| e.kind() == ErrorKind::ConnectionRefused));
    assert!(proxy.traffic(0, 1).unwrap().lost > 0);
    proxy.heal_all().unwrap();
    until(|| TcpStream::connect(at).is_ok());
    echoes(&mut call(&proxy), b"after");
}

#[test]
fn a_link_cut_in_reset_mode_resets_an_open_connection_on_its_next_write() {
    let (_dir, mut proxy) = two_nodes();
    let mut stream = call(&proxy);
    echoes(&mut stream, b"before");
    proxy.cut(0, 1, CutMode::Reset).unwrap();
    stream.write_all(b"x").unwrap();
    let error = read_byte(&stream).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::ConnectionReset);
    proxy.heal_all().unwrap();
    echoes(&mut call(&proxy), b"after");
}

#[test]
fn a_delay_adds_latency_in_one_direction_only() {
    let (_dir, mut proxy) = two_nodes();
    let mut stream = call(&proxy);
    echoes(&mut stream, b"before");
    let shape = Shape { delay_ms: 80, jitter_ms: 20, ..Shape::default() };
    proxy.shape(0, 1, shape).unwrap();
    let started = Instant::now();
    echoes(&mut stream, b"late");
    assert!(started.elapsed() >= Duration::from_millis(80));
    assert_eq!(proxy.traffic(0, 1).unwrap().slowed, 1);
    assert_eq!(proxy.traffic(1, 0).unwrap().slowed, 0);
}

#[test]
fn a_bandwidth_limit_slows_the_transfer() {
    let (_dir, mut proxy) = two_nodes();
    let mut stream = call(&proxy);
    proxy.shape(0, 1, Shape { bytes_per_s: 20_000, ..Shape::default() }).unwrap();
    let started = Instant::now();
    echoes(&mut stream, &[1; 6_000]);
    // The data goes in three chunks of 2,000 bytes, with a 100 ms pause after each. The echo is
    // complete before the last pause ends.
    assert!(started.elapsed() >= Duration::from_millis(200), "{:?}", started.elapsed());
    assert!(proxy.traffic(0, 1).unwrap().slowed >= 3);
}

#[test]
fn a_stalled_connection_buffers_its_bytes_and_delivers_them_after_healing() {
    let (_dir, mut proxy) = two_nodes();
    let mut stream = call(&proxy);
    proxy.shape(0, 1, Shape { stall_after: 4, ..Shape::default() }).unwrap();
    echoes(&mut stream, b"four");
    stream.write_all(b"held").unwrap();
    hears_nothing(&stream);
    assert!(proxy.traffic(0, 1).unwrap().slowed > 0);
    proxy.heal_all().unwrap();
    let mut back = [0; 4];
    stream.read_exact(&mut back).unwrap();
    assert_eq!(&back, b"held");
}

#[test]
fn the_proxy_refuses_to_simulate_packet_loss() {
    let (_dir, mut proxy) = two_nodes();
    assert!(proxy.shape(0, 1, Shape { loss_percent: 5, ..Shape::default() }).is_err());
}

#[test]
fn the_noop_network_accepts_a_cut_but_drops_no_bytes() {
    let (_dir, proxy) = two_nodes();
    let mut stream = call(&proxy);
    let mut silent = NoopNetwork(Box::new(proxy));
    silent.cut(0, 1, CutMode::Blackhole).unwrap();
    echoes(&mut stream, b"still here");
    assert_eq!(silent.traffic(0, 1).unwrap().lost, 0);
}

#[test]
fn the_journal_records_cut_links_and_their_byte_counts() {
    let (dir, mut proxy) = two_nodes();
    echoes(&mut call(&proxy), b"1234");
    proxy.cut(0, 1, CutMode::Blackhole).unwrap();
    proxy.heal_all().unwrap();
    let text = std::fs::read_to_string(dir.path().join("proxy.jsonl")).unwrap();
    let lines: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let event = |name: &str| lines.iter().find(|line| line["event"] == name).unwrap();
    assert_eq!(event("cut")["link"], "n1->n2");
    assert_eq!(event("heal")["traffic"]["carried"], 4);
}
