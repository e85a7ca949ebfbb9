//! `docs/operate/going-live.md`, command by command; the questions of `init`; and its service file.

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{Command, Output, Stdio};

use crate::install::require;
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::new_shop::{Started, create_admin, ports};
use crate::support::process::{code, run, stderr, stdout};
use crate::support::serve::terminate;
use crate::support::transcript::{Shell, Step, steps, terminal};

/// The port of a relay that takes any login and any mail.
fn relay() -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = listener.local_addr().expect("an address").port();
    std::thread::spawn(move || listener.incoming().flatten().for_each(|it| drop(talk(&it))));
    port
}

fn talk(mut stream: &TcpStream) -> io::Result<()> {
    stream.write_all(b"220 relay\r\n")?;
    let mut is_content = false;
    for line in BufReader::new(stream).lines() {
        let reply = match line?.split(' ').next().unwrap_or_default() {
            "." => "250 2.0.0 Ok: queued",
            _ if is_content => continue,
            "EHLO" => "250-relay\r\n250 AUTH PLAIN",
            "AUTH" => "235 welcome",
            "DATA" => "354 go ahead",
            _ => "250 fine",
        };
        is_content = reply.starts_with("354");
        stream.write_all(format!("{reply}\r\n").as_bytes())?;
    }
    Ok(())
}

#[test]
fn every_command_of_going_live_prints_what_the_page_says() {
    let here = tempfile::tempdir().expect("a directory");
    let (here, (port, ports)) = (here.path(), ports());
    let address = format!("127.0.0.1:{port}");
    for (name, text) in [
        ("smtp.password", "secret"),
        ("stripe.key", "sk_live_1"),
        ("stripe-webhooks.key", "whsec_1"),
        ("terms.md", "Terms"),
        ("privacy.md", "Privacy"),
        ("returns.md", "Returns"),
    ] {
        std::fs::write(here.join(name), text).expect("a file");
    }
    // Everything stays on this machine, and nobody types a password.
    let on_loopback = format!(
        "\"127.0.0.1\"\n> mail.smtp.port = {}\n> mail.smtp.tls = \"none\"\n\
         > payments.stripe.url = \"http://127.0.0.1:1\"\n> disk.slow = \"1m\"",
        relay()
    );
    let page = include_str!("../../docs/operate/going-live.md")
        .replace("$ firstcome init ", &format!("$ firstcome init {ports} "))
        .replace("$ firstcome login ", "$ firstcome login --password-file password ")
        .replace("\"smtp.example.com\"", &on_loopback)
        .replace("/mnt/backups", "{dir}/backups");
    let mut shell = Shell::open(here);
    shell.check(&format!("export FIRSTCOME_URL=http://{address}"), "");
    let mut node: Option<Started> = None;
    let steps = steps(&page);
    assert!(steps.len() > 10, "{}", steps.len());
    for Step { is_node, command, printed } in steps {
        if !is_node {
            shell.check(&command, &printed);
            continue;
        }
        let is_first = node.take().map(|node| assert_eq!(terminate(node.process), 0)).is_none();
        let started = node.insert(Started::run(here, &command, "log"));
        until("the node is ready", || {
            Request::get("/readyz").send(&address).ok().filter(|ready| ready.status == 200)
        });
        if is_first {
            let (base, token) = started.link();
            assert!(printed.contains(&format!("{base}/setup?token=...")), "{base}");
            create_admin(here, &address, &token);
        }
    }
}

/// Runs `init` on a terminal, where somebody types this and then ends the input.
fn init_on_terminal(here: &Path, typed: &str) -> Output {
    require("script --version", "bsdutils");
    let mut script = terminal("script", here);
    script.args(["--quiet", "--return", "--command", "firstcome init", "/dev/null"]);
    let mut script = script.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("script");
    let mut keys = script.stdin.take().expect("its input");
    keys.write_all(format!("{typed}\u{4}").as_bytes()).expect("it reads");
    script.wait_with_output().expect("it ends")
}

#[test]
fn on_a_terminal_init_asks_again_after_a_wrong_answer_and_can_be_canceled() {
    let here = tempfile::tempdir().expect("a directory");
    let canceled = init_on_terminal(here.path(), "Nordkick\n");
    assert_eq!(code(&canceled), 1, "{canceled:?}");
    assert_eq!(std::fs::read_dir(here.path()).expect("a directory").count(), 0);

    let asked =
        init_on_terminal(here.path(), "Nordkick\nhttp://shop.example\nshop.example\n3\n\n\n\n");
    assert!(code(&asked) == 0 && stdout(&asked).contains("use https"), "{asked:?}");
    assert!(stdout(&asked).contains("  firstcome cluster start --config cluster.toml"));
    let settings = std::fs::read_to_string(here.path().join("cluster.toml")).expect("the file");
    for line in ["setup.url = \"https://shop.example\"", "mail.shop_name = \"Nordkick\""] {
        assert!(settings.contains(line), "{settings}");
    }
}

#[test]
fn systemd_accepts_the_unit_of_init_and_finds_it_confined() {
    require("systemd-analyze --offline=true --version", "systemd 250 or later");
    let here = tempfile::tempdir().expect("a directory");
    let written = run(here.path(), &["init", "--dir", "my shop", "--backup-dir", "my backups"]);
    assert_eq!(code(&written), 0, "{written:?}");
    for arguments in [&["verify"][..], &["security", "--offline=true", "--threshold=25"]] {
        let mut analyze = Command::new("systemd-analyze");
        analyze.args(arguments).arg("firstcome@.service").current_dir(here.path().join("my shop"));
        let analyzed = analyze.output().expect("it starts");
        assert!(code(&analyzed) == 0 && !stderr(&analyzed).contains("firstcome@"), "{analyzed:?}");
    }
}
