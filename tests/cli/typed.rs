//! Arguments as people type and paste them, and the output that reaches their terminal.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

use serde_json::{Value, json};

use crate::orders::{HOME, Shop};
use crate::support::process::{code, firstcome, ok, run, stderr, stdout};
use crate::support::serve::{SERVE, serving};

#[track_caller]
fn says(printed: &str, words: &str) {
    assert!(printed.contains(words), "no {words} in\n{printed}");
}

#[test]
fn values_are_accepted_in_everyday_formats_and_assumed_units_or_zones_are_reported() {
    let shop = Shop::start();
    shop.exits(0, "shop set currency=KRW time_zone=Asia/Seoul");
    let create = "product create --name Lamp --price \u{20a9}15,000 --stock 1,000 --returnable N";
    let lamp = shop.json(create);
    assert_eq!(json!([lamp["price"]["amount"], lamp["returnable"]]), json!([15_000, false]));
    let pasted = format!("{}\r\n", lamp["id"].as_str().expect("an id").to_lowercase());
    assert_eq!(shop.json(&format!("product show {pasted}"))["stock"]["available"], 1000);
    shop.exits(64, "product show ../sales");

    let sale = format!(
        "sale create --product {pasted} --title Drop --units 1 --allow-past --sale-only false"
    );
    for time in ["2090-07-01T10:00+0900", "2090-07-01t01:00z", "2090/7/1T10:00"] {
        let opens_at = shop.field(&format!("{sale} --opens-at {time}"), "opens_at");
        assert_eq!(opens_at, "2090-07-01T01:00:00.000Z", "{time}");
    }
    let local = shop.exits(0, &format!("{sale} --opens-at 2090-07-01"));
    says(&local, "taken as 2090-07-01T00:00:00+09:00, in the shop's time zone Asia/Seoul");
    shop.exits(0, &format!("{sale} --opens-at +1h30m"));
    says(&shop.exits(64, &format!("{sale} --opens-at +1h30")), "needs a unit");
    says(&shop.exits(1, &format!("{sale} --closes-at 2090-07-01")), "add a time of day");

    let order = format!("order create --product {pasted} --address {HOME} --expected-total");
    shop.exits(1, &format!("{order} 1,500"));
    let order = shop.field(&format!("{order} 15,000"), "number");
    let extend = format!("order extend {order} --add");
    says(&shop.exits(0, &format!("{extend} 10")), "--add 10: taken as 10 seconds");
    for silent in ["10s", "10 --json"] {
        assert_eq!(stderr(&shop.output(&format!("{extend} {silent}"))), "");
    }
    shop.exits(0, &format!("order pay {order}"));
    says(&shop.exits(0, &format!("order refund {order} --amount 5,000")), "taken as 5000KRW");
    let exported = |after| stdout(&shop.output(&format!("export orders --placed-after {after}")));
    assert_eq!(["-24h", "2090-07-01"].map(|after| exported(after).lines().count()), [2, 1]);

    shop.write("terms.md", &vec![b'a'; 300 << 10]);
    says(&shop.exits(1, "shop set --terms terms.md"), "has 300 KiB; the limit is 256 KiB");
    says(&shop.exits(1, "shop set --terms /dev/zero"), "the limit is 256 KiB");
}

#[test]
fn a_url_with_the_wrong_scheme_exits_with_69_and_suggests_the_right_one() {
    let here = tempfile::tempdir().expect("a directory");
    ok(here.path(), "certs init");
    ok(here.path(), "certs issue --api --host localhost");
    let tls = ["--set", "tls.api.cert=certs/api.pem", "--set", "tls.api.key=certs/api.key"];
    let (_node, encrypted, _log) = serving(firstcome(here.path(), &[SERVE, &tls].concat()));
    let plain = answering("400 Bad Request", &Value::Null);
    for (url, words) in [
        (format!("http://{encrypted}"), format!("use https://{encrypted}")),
        (format!("https://{plain}"), format!("does not speak TLS: use http://{plain}")),
    ] {
        let refused = run(here.path(), &["order", "settle", "K0F3QZ", "--url", &url]);
        assert_eq!(code(&refused), 69, "{}", stderr(&refused));
        says(&stderr(&refused), &words);
    }
    for url in ["http://", "http://127.0.0.1:99999", "http://127.0.0.1:1?", "127.0.0.1:1"] {
        assert_eq!(code(&run(here.path(), &["health", "--url", url])), 64, "{url}");
    }
}

#[test]
fn text_from_a_server_cannot_control_the_terminal() {
    const ODD: &str = "a\x1b[2J\u{9b}1m\r\x07\u{202e}b";
    let here = tempfile::tempdir().expect("a directory");
    let session = json!({
        "object": "session", "id": ODD, "kind": "login", "current": true, "user_id": ODD,
        "created_at": ODD, "last_used_at": ODD, "expires_at": ODD, ODD: ODD,
    });
    let list = json!({"object": "list", "data": [session], "next_cursor": ODD});
    let problem = json!({
        "type": "about:blank", "title": ODD, "status": 409, "code": ODD, "detail": ODD,
        "request_id": ODD, "executed": "no", "retryable": false,
    });
    for (status, body, words) in [
        ("200 OK", &session, ["clock", "show"]),
        ("200 OK", &list, ["session", "list"]),
        ("409 Conflict", &problem, ["clock", "show"]),
    ] {
        let url = format!("http://{}", answering(status, body));
        let line = [&words[..], &["--token", "T\n", "--url", &url]].concat();
        let [text, json] = [&[][..], &["--json"]].map(|more| {
            let output = run(here.path(), &[&line, more].concat());
            let printed = stdout(&output) + &stderr(&output);
            assert!(!printed.contains(['\x1b', '\u{9b}', '\r', '\x07', '\u{202e}']), "{printed:?}");
            printed
        });
        says(&text, r"a\u001b[2J\u009b1m\u000d\u0007\u202eb");
        assert_eq!(&serde_json::from_str::<Value>(&json).expect("JSON"), body);
    }
}

/// The address of a server that gives its first two connections this response, whatever they send.
fn answering(status: &str, body: &Value) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address");
    let body = body.to_string();
    let response = format!("HTTP/1.1 {status}\r\nContent-Length: {}\r\n\r\n{body}", body.len());
    std::thread::spawn(move || {
        for stream in listener.incoming().take(2).flatten() {
            let mut request = BufReader::new(&stream);
            drop(request.fill_buf().and_then(|_| (&stream).write_all(response.as_bytes())));
            // Closing with bytes unread would reset the connection.
            drop(std::io::copy(&mut request, &mut std::io::sink()));
        }
    });
    address.to_string()
}
