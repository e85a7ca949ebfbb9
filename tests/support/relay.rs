//! A mail relay on loopback that accepts every mail, and keeps it for the test.

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

pub(crate) struct Relay {
    pub(crate) port: u16,
    mails: Arc<Mutex<Vec<String>>>,
}

impl Relay {
    pub(crate) fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let relay =
            Self { port: listener.local_addr().expect("an address").port(), mails: Arc::default() };
        let mails = Arc::clone(&relay.mails);
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let mails = Arc::clone(&mails);
                std::thread::spawn(move || serve(&stream, &mails, |_| false));
            }
        });
        relay
    }

    /// Returns the received mails that contain `text`, with folded headers and soft line breaks
    /// joined.
    pub(crate) fn with(&self, text: &str) -> Vec<String> {
        let mails = self.mails.lock().expect("no panic");
        let joined = mails.iter().map(|mail| mail.replace("=\n", "").replace("\n ", " "));
        joined.filter(|mail| mail.contains(text)).collect()
    }
}

/// Serves one SMTP connection, and appends each received mail to `mails`. Rejects the SMTP commands
/// for which `is_refused` returns true.
pub(crate) fn serve(
    mut stream: &TcpStream,
    mails: &Mutex<Vec<String>>,
    is_refused: impl Fn(&str) -> bool,
) -> io::Result<()> {
    stream.write_all(b"220 relay\r\n")?;
    let mut lines = BufReader::new(stream).lines().map_while(Result::ok);
    while let Some(line) = lines.next() {
        if is_refused(&line) {
            stream.write_all(b"550 refused\r\n")?;
            continue;
        }
        if line == "DATA" {
            stream.write_all(b"354 go on\r\n")?;
            let mail: Vec<String> = lines.by_ref().take_while(|line| line != ".").collect();
            mails.lock().expect("no panic").push(mail.join("\n"));
        }
        stream.write_all(b"250 ok\r\n")?;
    }
    Ok(())
}
