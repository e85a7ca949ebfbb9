//! The leader generates smaller copies of every picture, one picture at a time, in the order of upload.
//!
//! Decoding runs on its own low-priority thread. Attempts are counted in the replicated state, so that a
//! picture which crashes the process cannot crash each new leader in turn.

use std::sync::Arc;
use std::time::Duration;

use backon::{ConstantBuilder, Retryable as _};
use firstcome_domain::command::{ImageResize, ResizeStep};
use firstcome_domain::image::row::ImagesByTicket;
use firstcome_domain::image::sizes::{ImageSizes, SizeFile};
use firstcome_domain::image::{CHUNK_BYTES, ChunkBytes, Image, ImageChunk, file_of, full_sizes};
use firstcome_domain::{Action, Command, ImageId, Outcome, Revision, View as _};
use firstcome_pictures::{ResizedFile, make_sizes};
use firstcome_raft::Node;
use sha2::{Digest as _, Sha256};
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout};

/// How often the leader looks for new pictures.
const PERIOD: Duration = Duration::from_millis(250);
/// How often the leader rescans all pictures while the resizing of any picture is unfinished.
const RESCAN_PERIOD: Duration = Duration::from_secs(30);
/// How many pictures are scanned in one batch, before other tasks get to run.
const BATCH: usize = 256;
/// The time limit for resizing one picture. A picture that exceeds it is never tried again. A large
/// photo takes a few seconds on an idle core, but under heavy load the decoder gets only a small
/// fraction of a core.
const DECODE_TIME: Duration = Duration::from_mins(20);
/// How long a proposal about resizing a picture is retried while the cluster has no leader, or accepts
/// no writes.
const REPORT_TIME: Duration = Duration::from_secs(30);
/// The nice value of the thread that decodes pictures. It gives that thread a tenth of the CPU time
/// that a competing request gets.
#[cfg(target_os = "linux")]
const NICENESS: i32 = 10;

/// Generates the smaller sizes of uploaded pictures while this node is the leader. Unfinished
/// pictures are checked again after `RESCAN_PERIOD`. Never returns.
pub async fn make_picture_sizes(node: Node) {
    let mut from = Revision::default();
    let mut rescan_at = None;
    let mut level = node.level();
    loop {
        // Rescan all pictures when a rescan is due or the feature level has changed. A new level may
        // allow another attempt at an old picture.
        if rescan_at.take_if(|at| *at <= Instant::now()).is_some() || level != node.level() {
            level = node.level();
            from = Revision::default();
        }
        let first = (from, ImageId::new(0));
        let last = (Revision::new(u64::MAX), ImageId::new(u128::MAX));
        let batch = if node.is_leader() {
            Some(node.read(|rows| rows.scan::<ImagesByTicket>(first, last, BATCH)))
        } else {
            None
        };
        let batch = batch.and_then(Result::ok).unwrap_or_default();
        if batch.is_empty() {
            node.pause(PERIOD, |rows| {
                rows.level() != level || !rows.scan::<ImagesByTicket>(first, last, 1).is_empty()
            })
            .await;
        }
        // A log entry adds at most one picture, so a revision (log index) is enough to mark where the
        // scan resumes.
        for (revision, id) in batch.into_iter().take_while(|_| node.is_leader()) {
            if !resize_if_due(&node, id).await {
                rescan_at.get_or_insert(Instant::now() + RESCAN_PERIOD);
            }
            from = Revision::new(revision.get() + 1);
        }
        tokio::task::yield_now().await;
    }
}

/// Generates and stores the smaller copies of a picture, if it needs them and an attempt is due.
/// Returns `true` if nothing is left to do, and `false` if the picture must be checked again later.
async fn resize_if_due(node: &Node, id: ImageId) -> bool {
    let read = node.read(|rows| {
        let image = if full_sizes(rows, id) == 0 { rows.get::<Image>(id) } else { None };
        image.map(|image| (image, rows.get::<ImageSizes>(id)))
    });
    match read {
        Err(_) => false,
        Ok(None) => true,
        Ok(Some((image, Some(sizes))))
            if !sizes.may_retry(&image, node.level(), node.log_time()) =>
        {
            !sizes.is_pending(node.log_time())
        }
        Ok(Some((image, _))) => resize(node, image).await.is_some(),
    }
}

/// Resizes one picture on a low-priority thread, and stores the results through the log. Returns
/// `None` if the attempt was not recorded as finished. A picture that cannot be decoded in time, or
/// at all, is recorded as finished without copies. Even after a timeout, the call waits for the
/// decoding to end.
async fn resize(node: &Node, image: Arc<Image>) -> Option<()> {
    let id = image.id;
    report(node, id, ResizeStep::Begin).await?;
    let (done, mut result) = oneshot::channel();
    let reader = node.clone();
    let decoder = std::thread::Builder::new().name("pictures".to_owned()).spawn(move || {
        #[cfg(target_os = "linux")]
        if let Err(error) = rustix::process::nice(NICENESS) {
            tracing::debug!(%error, "pictures are decoded at the usual priority");
        }
        let file = reader.read(|rows| file_of(rows, &image));
        drop((reader, done.send(file.map(|file| make_sizes(&file)))));
    });
    decoder.ok()?;
    let Ok(made) = timeout(DECODE_TIME, &mut result).await else {
        tracing::warn!(picture = %id, "a picture is served as it is: decoding it takes too long");
        let reported = report(node, id, ResizeStep::Finish(Vec::new())).await;
        // Wait for the decoding thread:
        // it cannot be cancelled, and starting a second one would double the memory.
        drop(result.await);
        return reported;
    };
    let made = made.ok()?.ok()?.unwrap_or_else(|why| {
        tracing::warn!(picture = %id, "a picture is served as it is: {why}");
        Vec::new()
    });
    let mut files = Vec::new();
    for size in made {
        files.push(store(node, id, size).await?);
    }
    report(node, id, ResizeStep::Finish(files)).await
}

/// Stores one resized copy of a picture in chunks, one per log entry, and returns its metadata.
/// Returns `None` if a chunk was not accepted.
async fn store(node: &Node, picture: ImageId, made: ResizedFile) -> Option<SizeFile> {
    let ResizedFile { size, format, width, height, file } = made;
    let hash = Sha256::new_with_prefix(picture.to_string()).chain_update(&file).finalize();
    let id = ImageId::new(u128::from_be_bytes(*hash.first_chunk()?));
    for (number, bytes) in (0..=u8::MAX).zip(file.chunks(CHUNK_BYTES)) {
        let chunk = ImageChunk { image: id, number, bytes: ChunkBytes(bytes.to_vec()) };
        report(node, picture, ResizeStep::Chunk(chunk)).await?;
    }
    Some(SizeFile { size, id, format, bytes: file.len().try_into().ok()?, width, height })
}

/// Proposes a step of resizing a picture, and retries for `REPORT_TIME`, to outlast a change of
/// leader. Returns `None` if the step was refused, or the time ran out.
async fn report(node: &Node, id: ImageId, step: ResizeStep) -> Option<()> {
    let action = Action::ImageResize(ImageResize { id, step });
    let command = Command::by_node(action);
    let backoff = ConstantBuilder::new().with_delay(PERIOD).without_max_times();
    let deadline = Instant::now() + REPORT_TIME;
    match (|| node.propose(&command)).retry(backoff).when(|_| Instant::now() < deadline).await {
        Ok(reply) => matches!(reply.outcome, Outcome::Done(_)).then_some(()),
        Err(failure) => {
            tracing::warn!(picture = %id, %failure, "the sizes of a picture were not stored");
            None
        }
    }
}
