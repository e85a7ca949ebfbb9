//! The simulated machine that a node runs on: its sockets, wall clock and disk timing.
//!
//! Compiled only with `--cfg simulation`, which `jepsen/sim` sets. A simulation runs all nodes on one
//! thread. Before it runs a node, it calls [`enter`] to make that node's machine the thread's current
//! one. A node uses its machine only while that machine is current.

use std::cell::RefCell;
use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use firstcome_storage::{Log, State};
use futures_util::future::BoxFuture;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// Both directions of a connection.
pub trait Duplex: AsyncRead + AsyncWrite + Send + Sync + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Sync + Unpin> Duplex for T {}

/// A bound port.
pub trait Listener: Send + Sync {
    /// Polls for the next incoming connection.
    fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<Box<dyn Duplex>>;
}

/// The operating system, as a node sees it.
pub trait Machine: Send + Sync {
    /// The wall clock, in ms since 1970.
    fn wall_ms(&self) -> i64;
    /// Returns how long the simulated disk takes to finish the writes that are queued now.
    fn disk_delay(&self) -> Duration;
    /// Binds a port.
    fn listen(&self, address: SocketAddr) -> io::Result<Box<dyn Listener>>;
    /// Connects to `host:port`.
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Duplex>>>;
}

thread_local! {
    static CURRENT: RefCell<Option<Arc<dyn Machine>>> = const { RefCell::new(None) };
}

/// Sets the simulated machine whose clock and network this thread uses, and returns the previous
/// one.
pub fn enter(machine: Option<Arc<dyn Machine>>) -> Option<Arc<dyn Machine>> {
    CURRENT.replace(machine)
}

fn current() -> Option<Arc<dyn Machine>> {
    CURRENT.with_borrow(Clone::clone)
}

fn no_machine() -> io::Error {
    io::Error::other("no machine is current: a node runs outside its turn")
}

/// Returns the current simulated machine's time in ms since 1970, or 0 if no machine is set.
pub fn wall_ms() -> i64 {
    current().map_or(0, |machine| machine.wall_ms())
}

/// Spawns the tasks that stand in for the log and checkpoint threads in a simulation, with the
/// simulated disk's delays. They end with the runtime.
pub(crate) fn work_files(log: &Log, state: &State, checkpoint_interval: Duration) {
    let writer = log.clone();
    tokio::spawn(async move {
        loop {
            let delay = current().map_or(Duration::ZERO, |machine| machine.disk_delay());
            tokio::time::sleep(delay).await;
            writer.work();
        }
    });
    let state = state.clone();
    tokio::spawn(async move {
        loop {
            tokio::time::sleep(checkpoint_interval).await;
            if state.checkpoint().is_err() {
                return;
            }
        }
    });
}

/// Replaces `tokio::net::TcpListener`.
pub(crate) struct TcpListener(Box<dyn Listener>);

impl TcpListener {
    #[expect(clippy::unused_async, reason = "the real one is async")]
    pub(crate) async fn bind(address: SocketAddr) -> io::Result<Self> {
        current().ok_or_else(no_machine)?.listen(address).map(Self)
    }

    pub(crate) async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        let nowhere = SocketAddr::from(([0, 0, 0, 0], 0));
        Ok((TcpStream(poll_fn(|cx| self.0.poll_accept(cx)).await), nowhere))
    }
}

/// Replaces `tokio::net::TcpStream`.
pub(crate) struct TcpStream(Box<dyn Duplex>);

impl TcpStream {
    pub(crate) async fn connect(address: &str) -> io::Result<Self> {
        let connecting = current().ok_or_else(no_machine)?.connect(address);
        connecting.await.map(Self)
    }

    #[expect(clippy::unnecessary_wraps, clippy::unused_self, reason = "the real one may fail")]
    pub(crate) const fn set_nodelay(&self, _: bool) -> io::Result<()> {
        Ok(())
    }

    /// Always fails with `Unsupported`: only joining hosts need the peer's address, and the
    /// simulation has none.
    #[expect(clippy::unused_self, reason = "the real one has an address")]
    pub(crate) fn peer_addr(&self) -> io::Result<SocketAddr> {
        Err(io::ErrorKind::Unsupported.into())
    }
}

impl AsyncRead for TcpStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_read(cx, buf)
    }
}

impl AsyncWrite for TcpStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(cx)
    }
}
