//! The network: byte streams between machines, with latency, partitions and everything else that
//! TCP does to a program.
//!
//! As in TCP, a stream never loses bytes in the middle: a cut link holds them back until it is
//! healed, and a permanent loss shows as a reset. The two directions of a link fail independently.
//! A machine without power sends nothing, so its peers notice only through their own timeouts, or
//! through a reset once it is back.

use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::{Buf, Bytes};
use firstcome_raft::simulation::{Duplex, Listener};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::Sleep;

use crate::rng::Rng;
use crate::time::{TICK, VirtualTime, ns};
use crate::trace::Trace;

/// Bytes a stream holds before its writer waits: like a socket's two buffers.
const WINDOW_BYTES: usize = 256 << 10;

/// The range of TCP's retransmission delay after a link is healed, in ms.
const RETRY_MS: (u64, u64) = (1, 400);

/// The largest write that gets through a link with `drops_large` set, which simulates an MTU black
/// hole.
const SMALL_BYTES_MAX: usize = 1400;

/// One direction between two machines.
#[derive(Clone, Copy, Debug, Default)]
pub struct Link {
    /// Nothing gets through.
    pub cut: bool,
    /// A firewall drops the connections that are dialled in this direction. Those that the other
    /// machine dials still work.
    pub port_closed: bool,
    /// Large writes are dropped, so a connection stalls at its first one.
    pub drops_large: bool,
    /// Extra latency added to every message.
    pub extra: Duration,
    /// How many writes in a thousand reset the connection.
    pub resets_per_mille: u64,
    /// The time at which held-back data starts to arrive after healing, in ns.
    open_from: u64,
}

impl Link {
    const fn holds_back(self) -> bool {
        self.cut || self.port_closed || self.drops_large
    }
}

struct Pipe {
    from: usize,
    to: usize,
    /// The machine that dialled its connection, and the one that accepted it.
    dialled: (usize, usize),
    /// The data in transit, each chunk with its arrival time in ns.
    chunks: VecDeque<(u64, Bytes)>,
    bytes: usize,
    /// The arrival time of the latest chunk. Later chunks never arrive before it.
    last_at: u64,
    /// When the end of the stream (FIN) arrives, in ns.
    fin: Option<u64>,
    /// Whether the connection was reset.
    reset: bool,
    /// Whether the reader was dropped, in which case a write resets the connection.
    orphaned: bool,
    reader: Option<Waker>,
    writer: Option<Waker>,
}

impl Pipe {
    fn new(from: usize, to: usize, dialled: (usize, usize)) -> Arc<Mutex<Self>> {
        Arc::new(Mutex::new(Self {
            from,
            to,
            dialled,
            chunks: VecDeque::new(),
            bytes: 0,
            last_at: 0,
            fin: None,
            reset: false,
            orphaned: false,
            reader: None,
            writer: None,
        }))
    }

    fn wake(&mut self) {
        for waker in [self.reader.take(), self.writer.take()].into_iter().flatten() {
            waker.wake();
        }
    }

    fn break_off(&mut self) {
        self.reset = true;
        self.chunks.clear();
        self.wake();
    }
}

type PipeRef = Arc<Mutex<Pipe>>;

#[derive(Default)]
struct Port {
    waiting: Mutex<(VecDeque<Stream>, Option<Waker>)>,
}

struct Inner {
    rng: Rng,
    /// `links[from][to]`
    links: Vec<Vec<Link>>,
    ports: Vec<Option<Arc<Port>>>,
    /// Whether each machine is without power, and so neither sends nor responds.
    dark: Vec<bool>,
    /// Every pipe that may still be open.
    pipes: Vec<Weak<Mutex<Pipe>>>,
    /// Latency of a message in ms.
    latency_ms: (u64, u64),
}

/// The network of a run.
pub struct Net {
    time: VirtualTime,
    trace: Arc<Trace>,
    inner: Mutex<Inner>,
}

impl Net {
    /// A network without faults.
    pub fn new(
        time: VirtualTime,
        trace: Arc<Trace>,
        rng: Rng,
        machines: usize,
        latency_ms: (u64, u64),
    ) -> Arc<Self> {
        let inner = Inner {
            rng,
            links: vec![vec![Link::default(); machines]; machines],
            ports: vec![const { None }; machines],
            dark: vec![false; machines],
            pipes: Vec::new(),
            latency_ms,
        };
        Arc::new(Self { time, trace, inner: Mutex::new(inner) })
    }

    /// Modifies the link from `from` to `to`. If that heals it, held-back data arrives after a
    /// short delay.
    pub fn change(&self, from: usize, to: usize, change: impl FnOnce(&mut Link)) {
        let mut inner = self.inner.lock();
        let inner = &mut *inner;
        let pause = inner.rng.magnitude(RETRY_MS.0, RETRY_MS.1);
        let Some(link) = inner.links.get_mut(from).and_then(|row| row.get_mut(to)) else { return };
        let held_back = link.holds_back();
        change(link);
        if held_back && !link.holds_back() {
            link.open_from = self.time.now() + ns(Duration::from_millis(pause));
            inner.pipes.retain(|pipe| pipe.strong_count() > 0);
            for pipe in inner.pipes.iter().filter_map(Weak::upgrade) {
                let mut pipe = pipe.lock();
                if (pipe.from, pipe.to) == (from, to) || pipe.dialled == (from, to) {
                    pipe.wake();
                }
            }
        }
    }

    /// Sets the shortest and the longest latency of all links, in ms.
    pub fn set_latency(&self, latency_ms: (u64, u64)) {
        self.inner.lock().latency_ms = latency_ms;
    }

    /// Returns whether everything gets through between two machines, in both directions.
    pub fn is_clear(&self, one: usize, other: usize) -> bool {
        let inner = self.inner.lock();
        let links = [Self::link(&inner, one, other), Self::link(&inner, other, one)];
        links.iter().all(|link| !link.holds_back() && link.open_from <= self.time.now())
    }

    /// Returns whether a machine is without power.
    pub fn is_dark(&self, machine: usize) -> bool {
        self.inner.lock().dark.get(machine).copied().unwrap_or(true)
    }

    /// Resets every connection of the machine `of`, or of all machines if that is `None`.
    pub fn reset_all(&self, of: Option<usize>) {
        let mut inner = self.inner.lock();
        inner.pipes.retain(|pipe| pipe.strong_count() > 0);
        for pipe in inner.pipes.iter().filter_map(Weak::upgrade) {
            let mut pipe = pipe.lock();
            if of.is_none_or(|machine| pipe.from == machine || pipe.to == machine) {
                pipe.break_off();
            }
        }
    }

    /// Takes a machine's power away, or gives it back.
    pub fn set_dark(&self, machine: usize, dark: bool) {
        let mut inner = self.inner.lock();
        if let Some(slot) = inner.dark.get_mut(machine) {
            *slot = dark;
        }
        let port = if dark { inner.ports.get_mut(machine).and_then(Option::take) } else { None };
        drop(inner);
        // Dropped outside the lock, because dropping an unaccepted connection takes the lock.
        drop(port);
    }

    fn listen(self: &Arc<Self>, machine: usize) -> Box<dyn Listener> {
        let port = Arc::new(Port::default());
        if let Some(slot) = self.inner.lock().ports.get_mut(machine) {
            *slot = Some(Arc::clone(&port));
        }
        Box::new(Bound { net: Arc::clone(self), machine, port })
    }

    /// When a message sent now arrives, in ns: never within the tick it is sent in.
    fn arrival(inner: &mut Inner, from: usize, to: usize, now: u64) -> u64 {
        let (low, high) = inner.latency_ms;
        let mut delay = Duration::from_millis(inner.rng.magnitude(low, high));
        delay += Duration::from_micros(inner.rng.below(1000));
        if let Some(link) = inner.links.get(from).and_then(|row| row.get(to)) {
            delay += link.extra;
        }
        now + ns(delay.max(TICK))
    }

    fn link(inner: &Inner, from: usize, to: usize) -> Link {
        inner.links.get(from).and_then(|row| row.get(to)).copied().unwrap_or_default()
    }

    /// Opens a stream. Like a real connect, it hangs while the other machine is unreachable.
    async fn connect(self: Arc<Self>, from: usize, to: usize) -> io::Result<Box<dyn Duplex>> {
        loop {
            let (arrives, passes) = {
                let mut inner = self.inner.lock();
                let there = Self::link(&inner, from, to);
                let cut = there.cut || there.port_closed || Self::link(&inner, to, from).cut;
                let dark = inner.dark.get(to).copied().unwrap_or(true);
                (Self::arrival(&mut inner, from, to, self.time.here()), !cut && !dark)
            };
            tokio::time::sleep_until(self.time.instant(arrives)).await;
            if passes {
                break;
            }
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        let (stream, back) = {
            let mut inner = self.inner.lock();
            let back = Self::arrival(&mut inner, to, from, self.time.here());
            let port = inner.ports.get(to).cloned().flatten();
            (port.map(|port| self.open(&mut inner, from, to, &port)), back)
        };
        tokio::time::sleep_until(self.time.instant(back)).await;
        match stream {
            Some(stream) => Ok(Box::new(stream)),
            None => Err(io::ErrorKind::ConnectionRefused.into()),
        }
    }

    fn open(self: &Arc<Self>, inner: &mut Inner, from: usize, to: usize, port: &Port) -> Stream {
        let there = Pipe::new(from, to, (from, to));
        let back = Pipe::new(to, from, (from, to));
        inner.pipes.extend([Arc::downgrade(&there), Arc::downgrade(&back)]);
        let end = |machine, incoming: &PipeRef, outgoing: &PipeRef| Stream {
            net: Arc::clone(self),
            machine,
            incoming: Arc::clone(incoming),
            outgoing: Arc::clone(outgoing),
            timer: None,
        };
        let mut waiting = port.waiting.lock();
        waiting.0.push_back(end(to, &there, &back));
        if let Some(waker) = waiting.1.take() {
            waker.wake();
        }
        end(from, &back, &there)
    }
}

struct Bound {
    net: Arc<Net>,
    machine: usize,
    port: Arc<Port>,
}

impl Listener for Bound {
    fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<Box<dyn Duplex>> {
        let mut waiting = self.port.waiting.lock();
        if let Some(stream) = waiting.0.pop_front() {
            return Poll::Ready(Box::new(stream));
        }
        waiting.1 = Some(cx.waker().clone());
        Poll::Pending
    }
}

impl Drop for Bound {
    fn drop(&mut self) {
        let mut inner = self.net.inner.lock();
        if let Some(slot) = inner.ports.get_mut(self.machine)
            && slot.as_ref().is_some_and(|port| Arc::ptr_eq(port, &self.port))
        {
            *slot = None;
        }
        drop(inner);
        // Unaccepted connections are dropped outside the lock, because dropping them takes it.
        let unaccepted = std::mem::take(&mut self.port.waiting.lock().0);
        drop(unaccepted);
    }
}

/// One end of a connection.
struct Stream {
    net: Arc<Net>,
    machine: usize,
    incoming: PipeRef,
    outgoing: PipeRef,
    timer: Option<Pin<Box<Sleep>>>,
}

fn reset() -> io::Error {
    io::ErrorKind::ConnectionReset.into()
}

impl AsyncRead for Stream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = &mut *self;
        let (link, is_firewalled) = {
            let pipe = this.incoming.lock();
            let inner = this.net.inner.lock();
            let dialled = Net::link(&inner, pipe.dialled.0, pipe.dialled.1);
            (Net::link(&inner, pipe.from, pipe.to), dialled.port_closed)
        };
        let mut pipe = this.incoming.lock();
        if pipe.reset {
            return Poll::Ready(Err(reset()));
        }
        let head = pipe.chunks.front().map(|(at, _)| *at);
        pipe.reader = Some(cx.waker().clone());
        let is_large = pipe.chunks.front().is_some_and(|(_, it)| it.len() > SMALL_BYTES_MAX);
        if link.cut || is_firewalled || (link.drops_large && is_large) {
            return Poll::Pending;
        }
        let Some(at) = head.or(pipe.fin) else { return Poll::Pending };
        let at = at.max(link.open_from);
        if at > this.net.time.here() {
            let at = this.net.time.instant(at);
            let timer = this.timer.get_or_insert_with(|| Box::pin(tokio::time::sleep_until(at)));
            timer.as_mut().reset(at);
            if timer.as_mut().poll(cx).is_pending() {
                return Poll::Pending;
            }
        }
        let mut taken = 0;
        if let Some((_, chunk)) = pipe.chunks.front_mut() {
            taken = chunk.len().min(buf.remaining());
            buf.put_slice(chunk.get(..taken).unwrap_or_default());
            chunk.advance(taken);
            if chunk.is_empty() {
                pipe.chunks.pop_front();
            }
        }
        pipe.bytes -= taken;
        if let Some(writer) = pipe.writer.take() {
            writer.wake();
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let now = self.net.time.here();
        let mut inner = self.net.inner.lock();
        let mut pipe = self.outgoing.lock();
        let from = pipe.from;
        let to = pipe.to;
        let link = Net::link(&inner, from, to);
        let back = Net::link(&inner, to, from);
        let unreachable = link.cut || back.cut || inner.dark.get(to).copied().unwrap_or(true);
        let breaks = (pipe.orphaned && !unreachable)
            || (link.resets_per_mille > 0 && inner.rng.per_mille(link.resets_per_mille));
        if pipe.reset || breaks {
            pipe.break_off();
            drop(pipe);
            self.incoming.lock().break_off();
            return Poll::Ready(Err(reset()));
        }
        let room = WINDOW_BYTES.saturating_sub(pipe.bytes);
        if room == 0 {
            pipe.writer = Some(cx.waker().clone());
            return Poll::Pending;
        }
        let sent = bytes.get(..room.min(bytes.len())).unwrap_or_default();
        pipe.last_at = pipe.last_at.max(Net::arrival(&mut inner, from, to, now));
        let at = pipe.last_at;
        pipe.bytes += sent.len();
        pipe.chunks.push_back((at, Bytes::copy_from_slice(sent)));
        if let Some(reader) = pipe.reader.take() {
            reader.wake();
        }
        drop((pipe, inner));
        // Traces only the length, because the bytes are encrypted with keys that differ per run.
        self.net.trace.note(&[now, at, from as u64, to as u64, sent.len() as u64], &[]);
        Poll::Ready(Ok(sent.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.finish();
        Poll::Ready(Ok(()))
    }
}

impl Stream {
    /// Closes the write half (sends FIN).
    fn finish(&self) {
        let mut inner = self.net.inner.lock();
        let mut pipe = self.outgoing.lock();
        if pipe.fin.is_none() {
            let now = self.net.time.now();
            let at = Net::arrival(&mut inner, pipe.from, pipe.to, now).max(pipe.last_at);
            pipe.fin = Some(at);
            if let Some(reader) = pipe.reader.take() {
                reader.wake();
            }
        }
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        self.incoming.lock().orphaned = true;
        if !self.net.is_dark(self.machine) {
            self.finish();
        }
    }
}

/// A machine's sockets.
pub struct Sockets {
    /// The network.
    pub net: Arc<Net>,
    /// Which machine.
    pub machine: usize,
}

impl Sockets {
    /// Binds the machine's only port.
    pub fn listen(&self, _: SocketAddr) -> Box<dyn Listener> {
        self.net.listen(self.machine)
    }

    /// Connects to `10.0.0.N:port`, the address of machine N - 1.
    pub async fn connect(
        net: Arc<Net>,
        machine: usize,
        address: String,
    ) -> io::Result<Box<dyn Duplex>> {
        let to = address
            .rsplit_once(':')
            .and_then(|(host, _)| host.rsplit_once('.')?.1.parse::<usize>().ok())
            .and_then(|number| number.checked_sub(1))
            .ok_or(io::ErrorKind::AddrNotAvailable)?;
        net.connect(machine, to).await
    }
}
