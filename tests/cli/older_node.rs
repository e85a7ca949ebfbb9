//! The CLI's error message when the shop is too old for a command.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

use crate::level_1_data::Shop;
use crate::support::process::{code, run, stderr};

/// A command whose route came with feature level 5.
const NEW_COMMAND: &str = "name list";

#[test]
fn a_404_for_a_newer_api_route_is_reported_as_the_node_running_an_older_release() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            lines.take_while(|line| !line.is_empty()).for_each(drop);
            let body = r#"{"status": 404, "code": "not_found", "title": "Not found"}"#;
            write!(stream, "HTTP/1.1 404 Not Found\r\nconnection: close\r\n\r\n{body}").unwrap();
        }
    });
    let here = tempfile::tempdir().unwrap();
    let blames_the_release = |command: &str| {
        let line = format!("{command} --url http://{address} --token any");
        let output = run(here.path(), &line.split(' ').collect::<Vec<_>>());
        assert_eq!(code(&output), 1, "{}", stderr(&output));
        stderr(&output).contains("runs an earlier release")
    };
    assert!(blames_the_release(NEW_COMMAND));
    assert!(!blames_the_release("product list"));
}

#[test]
fn a_command_that_needs_a_higher_feature_level_fails_and_suggests_upgrade_finalize() {
    let mut shop = Shop::unpack(4);
    let _node = shop.start();
    let output = shop.output(NEW_COMMAND);
    assert_eq!(code(&output), 1);
    assert!(stderr(&output).contains("run `firstcome upgrade finalize`"), "{}", stderr(&output));
}
