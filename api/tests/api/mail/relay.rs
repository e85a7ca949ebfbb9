//! An SMTP server on loopback whose replies a test chooses as it goes.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// Maps a step (`MAIL`, `RCPT`, or `.` for the content) and the recipient to an optional refusal.
type Policy = Box<dyn Fn(&str, &str) -> Option<&'static str> + Send>;

pub(crate) struct Relay {
    pub(crate) port: u16,
    /// More connections than this get 421.
    pub(crate) connections_max: AtomicUsize,
    pub(crate) turned_away: AtomicUsize,
    /// Recipients of the mails whose content has arrived, answered or not.
    pub(crate) received: Mutex<Vec<String>>,
    pub(crate) accepted: Mutex<Vec<String>>,
    /// The recipient and the subject of each accepted mail.
    pub(crate) subjects: Mutex<Vec<(String, String)>>,
    /// While true, the server does not acknowledge the content of any mail.
    pub(crate) stalls: watch::Sender<bool>,
    open: AtomicUsize,
    policy: Mutex<Policy>,
}

impl Relay {
    pub(crate) async fn start() -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let relay = Arc::new(Self {
            port: listener.local_addr().unwrap().port(),
            connections_max: usize::MAX.into(),
            turned_away: 0.into(),
            received: Mutex::default(),
            accepted: Mutex::default(),
            subjects: Mutex::default(),
            stalls: watch::Sender::new(false),
            open: 0.into(),
            policy: Mutex::new(Box::new(|_, _| None)),
        });
        let serving = Arc::clone(&relay);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(Arc::clone(&serving).serve(stream));
            }
        });
        relay
    }

    pub(crate) fn refuse(
        &self,
        policy: impl Fn(&str, &str) -> Option<&'static str> + Send + 'static,
    ) {
        *self.policy.lock() = Box::new(policy);
    }

    pub(crate) fn accept_all(&self) {
        self.refuse(|_, _| None);
    }

    async fn serve(self: Arc<Self>, mut stream: TcpStream) {
        if self.open.load(Ordering::SeqCst) >= self.connections_max.load(Ordering::SeqCst) {
            self.turned_away.fetch_add(1, Ordering::SeqCst);
            return drop(stream.write_all(b"421 Too many concurrent SMTP connections\r\n").await);
        }
        self.open.fetch_add(1, Ordering::SeqCst);
        // The client may hang up at any point.
        drop(self.talk(stream).await);
        self.open.fetch_sub(1, Ordering::SeqCst);
    }

    async fn talk(&self, mut stream: TcpStream) -> std::io::Result<()> {
        let (reading, mut writing) = stream.split();
        let mut lines = BufReader::new(reading).lines();
        let mut recipient = String::new();
        writing.write_all(b"220 test\r\n").await?;
        while let Some(line) = lines.next_line().await? {
            let mut step = line.get(..4).unwrap_or_default();
            let mut subject = String::new();
            if let Some(address) = line.strip_prefix("RCPT TO:<") {
                address.trim_end_matches('>').clone_into(&mut recipient);
            } else if step == "DATA" {
                writing.write_all(b"354 go ahead\r\n").await?;
                loop {
                    let line = lines.next_line().await?.ok_or(std::io::ErrorKind::UnexpectedEof)?;
                    if let Some(text) = line.strip_prefix("Subject: ") {
                        text.clone_into(&mut subject);
                    } else if line == "." {
                        break;
                    }
                }
                self.received.lock().push(recipient.clone());
                drop(self.stalls.subscribe().wait_for(|stalls| !stalls).await);
                step = ".";
            }
            let refusal = (self.policy.lock())(step, &recipient);
            if step == "." && refusal.is_none() {
                self.accepted.lock().push(recipient.clone());
                self.subjects.lock().push((recipient.clone(), subject));
            }
            writing.write_all(format!("{}\r\n", refusal.unwrap_or("250 fine")).as_bytes()).await?;
        }
        Ok(())
    }
}
