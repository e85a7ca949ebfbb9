//! Length-prefixed framing over a TLS connection.
//!
//! A frame is `length u32 LE | body`, within TLS: see [`super::tls`].

use std::io;
use std::time::Duration;

use bytes::{Buf, Bytes, BytesMut};
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio_rustls::TlsStream;

use super::frame::Frame;
use super::invited;
use super::socket::TcpStream;
use super::tls::{Authenticated, InvitationKey, MemberKey, PeerKeys};

/// The maximum size of a frame: 16 MiB, enough for an append of 4096 entries of 4 KiB.
pub(crate) const FRAME_BYTES_MAX: usize = 16 << 20;

const HEAD_BYTES: usize = 4;

/// Both halves of an authenticated connection.
pub(crate) type Connection = (FrameReader, FrameWriter);

/// Opens an authenticated connection to a peer. `limit` is the timeout for each step.
pub(crate) async fn connect(
    address: &str,
    keys: &PeerKeys,
    limit: Duration,
) -> io::Result<Connection> {
    Box::pin(keys.connect(|| dial(address, limit), limit)).await.map(split)
}

async fn dial(address: &str, limit: Duration) -> io::Result<TcpStream> {
    let stream = tokio::time::timeout(limit, TcpStream::connect(address))
        .await
        .map_err(|_| io::Error::new(io::ErrorKind::TimedOut, "no connection in time"))??;
    // Disable Nagle's algorithm, which would hold back the end of a frame.
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// Sends a one-line request to the cluster member at `address`, from a host that is joining by
/// invitation, and returns the reply. The error is `NotConnected` if nothing answers there. It is
/// `PermissionDenied` if the TLS handshake is rejected, for example because the other end does not
/// present the public key `member`.
pub async fn call_with_invitation(
    address: &str,
    (own, member): (&InvitationKey, MemberKey),
    line: &str,
) -> io::Result<String> {
    let limit = Duration::from_secs(5);
    let socket = dial(address, limit).await;
    let socket = socket.map_err(|error| io::Error::new(io::ErrorKind::NotConnected, error))?;
    invited::ask(own.connect(socket, member, limit).await?, line).await
}

/// Authenticates an accepted socket within `limit`, and returns the peer connection. If the caller
/// is a host that joins by invitation, serves its request here and returns `None`.
pub(crate) async fn accept(
    socket: TcpStream,
    keys: &PeerKeys,
    limit: Duration,
) -> io::Result<Option<Connection>> {
    socket.set_nodelay(true)?;
    Ok(keys.accept(socket, limit).await?.map(split))
}

/// The reading half of a connection. `read` is safe to cancel: what arrived stays buffered.
pub(crate) struct FrameReader {
    half: ReadHalf<TlsStream<TcpStream>>,
    buffer: BytesMut,
    /// The node id in the peer's certificate; `None` if the peer authenticated with the master key
    /// instead.
    pub(crate) certified: Option<u64>,
}

/// The writing half of a connection.
pub(crate) struct FrameWriter {
    half: WriteHalf<TlsStream<TcpStream>>,
    buffer: Vec<u8>,
}

fn split((stream, certified): Authenticated) -> Connection {
    let (read, write) = tokio::io::split(stream);
    (
        FrameReader { half: read, buffer: BytesMut::with_capacity(64 << 10), certified },
        FrameWriter { half: write, buffer: Vec::with_capacity(64 << 10) },
    )
}

impl FrameReader {
    /// The next frame's body; `None` when the peer closed between frames.
    pub(crate) async fn read_bytes(&mut self) -> io::Result<Option<Bytes>> {
        loop {
            if let Some(frame) = take_frame(&mut self.buffer)? {
                return Ok(Some(frame));
            }
            let read = match self.half.read_buf(&mut self.buffer).await {
                // Treat an unexpected EOF as a normal end of the stream, because a peer process that is
                // killed does not close its TLS session first.
                Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => 0,
                read => read?,
            };
            if read == 0 {
                if self.buffer.is_empty() {
                    return Ok(None);
                }
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
    }

    /// Reads and decodes the next frame. Returns `None` if the peer closed the connection between
    /// frames.
    pub(crate) async fn read<T: Frame>(&mut self) -> io::Result<Option<T>> {
        let Some(body) = self.read_bytes().await? else { return Ok(None) };
        T::take(body)
            .map(Some)
            .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error.to_string()))
    }

    /// Reads and decodes the next frame. Fails if that takes longer than `limit`, or the connection is
    /// closed.
    pub(crate) async fn expect<T: Frame>(&mut self, limit: Duration) -> io::Result<T> {
        tokio::time::timeout(limit, self.read())
            .await
            .map_err(|_| io::Error::new(io::ErrorKind::TimedOut, "no answer in time"))??
            .ok_or_else(|| io::ErrorKind::UnexpectedEof.into())
    }
}

/// Removes the first frame from `buffer` and returns its body, or `None` if no complete frame has
/// arrived yet.
pub(crate) fn take_frame(buffer: &mut BytesMut) -> io::Result<Option<Bytes>> {
    let Some((head, _)) = buffer.split_first_chunk::<HEAD_BYTES>() else {
        return Ok(None);
    };
    let length = u32::from_le_bytes(*head) as usize;
    if length > FRAME_BYTES_MAX {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "frame too large"));
    }
    if buffer.len() < HEAD_BYTES + length {
        buffer.reserve(HEAD_BYTES + length - buffer.len());
        return Ok(None);
    }
    buffer.advance(HEAD_BYTES);
    Ok(Some(buffer.split_to(length).freeze()))
}

impl FrameWriter {
    /// Encodes `value` as one frame and sends it immediately, without a timeout.
    async fn write<T: Frame>(&mut self, value: &T) -> io::Result<()> {
        self.write_body(|body| value.put(body)).await
    }

    /// Sends `body` as one frame immediately, without a timeout.
    pub(crate) async fn write_bytes(&mut self, body: &[u8]) -> io::Result<()> {
        self.write_body(|frame| frame.extend_from_slice(body)).await
    }

    async fn write_body(&mut self, fill: impl FnOnce(&mut Vec<u8>)) -> io::Result<()> {
        self.buffer.clear();
        put_frame(&mut self.buffer, fill)?;
        self.half.write_all(&self.buffer).await?;
        self.half.flush().await
    }

    /// Writes one frame within `limit`.
    pub(crate) async fn write_within<T: Frame>(
        &mut self,
        value: &T,
        limit: Duration,
    ) -> io::Result<()> {
        tokio::time::timeout(limit, self.write(value))
            .await
            .map_err(|_| io::Error::new(io::ErrorKind::TimedOut, "peer does not read"))?
    }
}

/// Appends one length-prefixed frame to `buffer`. `fill` writes the frame's body.
pub(crate) fn put_frame(buffer: &mut Vec<u8>, fill: impl FnOnce(&mut Vec<u8>)) -> io::Result<()> {
    let start = buffer.len();
    buffer.extend_from_slice(&[0; HEAD_BYTES]);
    fill(buffer);
    let (head, body) = buffer[start..].split_at_mut(HEAD_BYTES);
    if body.len() > FRAME_BYTES_MAX {
        return Err(io::Error::new(io::ErrorKind::InvalidInput, "frame too large"));
    }
    let length = u32::try_from(body.len()).map_err(io::Error::other)?;
    head.copy_from_slice(&length.to_le_bytes());
    Ok(())
}
