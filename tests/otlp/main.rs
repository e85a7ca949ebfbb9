//! A node that sends spans to a collector: `cargo test --features otlp --test otlp`.

#[path = "../support/mod.rs"]
mod support;

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Stdio;

use serde_json::Value;

use crate::support::process::{Running, firstcome, run, stdout};

/// A trace that is sampled, and one that is not.
const SAMPLED: &str = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
const OTHER: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00";

/// The bytes of the trace's id.
fn id_of(traceparent: &str) -> Vec<u8> {
    let digits = |at| u8::from_str_radix(&traceparent[at..at + 2], 16).expect("hex");
    (3..35).step_by(2).map(digits).collect()
}

/// Asks for the products, as part of a trace.
fn ask(address: &str, token: &str, traceparent: &str) {
    let mut stream = TcpStream::connect(address).expect("the node");
    let head = format!("GET /v1/products HTTP/1.1\r\nHost: x\r\ntraceparent: {traceparent}\r\n");
    let head = head + &format!("Authorization: Bearer {token}\r\n");
    write!(stream, "{head}Connection: close\r\n\r\n").expect("it reads");
    let mut response = String::new();
    stream.read_to_string(&mut response).expect("a response");
    assert!(response.starts_with("HTTP/1.1 200"), "{response}");
}

/// Accepts one request from the exporter, and returns its head and body.
fn take(collector: &TcpListener) -> (String, Vec<u8>) {
    let (mut stream, _) = collector.accept().expect("the exporter");
    let mut reader = BufReader::new(stream.try_clone().expect("a handle"));
    let mut head = String::new();
    let mut size = 0;
    while !head.ends_with("\r\n\r\n") {
        let from = head.len();
        reader.read_line(&mut head).expect("a head");
        let line = head[from..].to_lowercase();
        if let Some(length) = line.strip_prefix("content-length:") {
            size = length.trim().parse().expect("a length");
        }
    }
    let mut body = vec![0; size];
    reader.read_exact(&mut body).expect("a body");
    stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n").expect("it reads");
    (head, body)
}

#[test]
fn only_a_sampled_request_is_exported_as_a_span_of_its_trace() {
    let here = tempfile::tempdir().expect("a directory");
    let collector = TcpListener::bind("127.0.0.1:0").expect("a port");
    let endpoint = format!("http://{}", collector.local_addr().expect("its address"));
    let serve = ["serve", "--listen", "127.0.0.1:0", "--set", "log.format=json"];
    let mut command = firstcome(here.path(), &serve);
    command.env("OTEL_EXPORTER_OTLP_ENDPOINT", endpoint).stderr(Stdio::piped());
    let mut node = Running(command.spawn().expect("the program starts"));
    let log = BufReader::new(node.0.stderr.take().expect("its log"));
    let mut lines = log.lines().map_while(Result::ok);
    let serving = lines.by_ref().find_map(|line| {
        let event: Value = serde_json::from_str(&line).ok()?;
        (event["msg"] == "serving").then(|| event["address"].as_str().map(ToOwned::to_owned))?
    });
    // Keeps reading, so that the node never blocks on a full pipe.
    std::thread::spawn(move || lines.for_each(drop));
    let address = serving.expect("it serves");
    let token = stdout(&run(here.path(), &["token", "--role", "customer"]));
    ask(&address, token.trim(), OTHER);
    ask(&address, token.trim(), SAMPLED);
    // The last spans are sent when the node stops.
    node.signal("TERM");
    let (head, body) = take(&collector);
    assert!(head.starts_with("POST /v1/traces"), "{head}");
    let has = |bytes: &[u8]| body.windows(bytes.len()).any(|window| window == bytes);
    assert!(has(&id_of(SAMPLED)) && has(b"GET /v1/products") && !has(&id_of(OTHER)));
    assert_eq!(node.0.wait().expect("it ends").code(), Some(0));
}
