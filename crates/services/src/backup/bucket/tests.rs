//! Backups to a stand-in for S3 that fails in the ways that AWS documents.

use std::sync::Arc;

use parking_lot::Mutex;

use super::client::ATTEMPTS_MAX;
use super::stand_in::{self, Fault, Operation, State};
use super::*;

async fn bucket(faults: &[(Operation, Fault)]) -> (Bucket, Arc<Mutex<State>>) {
    let state = State { faults: faults.iter().copied().collect(), ..State::default() };
    let state = Arc::new(Mutex::new(state));
    let url = stand_in::start(Arc::clone(&state)).await;
    let (s3, folder) = locate(&format!("{url}/eu"), "us-east-1").unwrap();
    let credentials = Credentials::new("id", "secret");
    (Bucket { s3, folder, credentials, client: Client::new() }, state)
}

fn small() -> Chunks {
    Box::new([Ok(b"rows".to_vec())].into_iter())
}

fn count(state: &Mutex<State>, operation: Operation) -> usize {
    state.lock().requests.iter().filter(|made| **made == operation).count()
}

#[tokio::test]
async fn a_backup_of_several_parts_arrives_whole_in_a_bucket_with_object_lock() {
    let (bucket, state) = bucket(&[(Operation::UploadPart, Fault::Damaged)]).await;
    let chunks: Vec<Vec<u8>> = (0..3).map(|byte| vec![byte; PART_BYTES / 3 + 9]).collect();
    bucket.put("a", Box::new(chunks.clone().into_iter().map(Ok))).await.unwrap();
    assert!(state.lock().objects["eu/a"] == chunks.concat(), "the object differs");
    assert_eq!(count(&state, Operation::UploadPart), 3, "two parts, one of them twice");
}

#[tokio::test]
async fn every_request_is_retried_after_a_transient_error() {
    use Operation::{Complete, Create, Delete, List, UploadPart};

    let anywhere = [
        Fault::Error(400, "RequestTimeout"),
        Fault::Error(400, "Throttling"),
        Fault::Error(429, "TooManyRequests"),
        Fault::Error(500, "InternalError"),
        Fault::Error(502, ""),
        Fault::Error(503, "SlowDown"),
        Fault::Error(504, ""),
        Fault::Error(200, "InternalError"),
        Fault::Dropped,
    ];
    let each = |operation| anywhere.map(|fault| (operation, fault));
    let all = [Create, UploadPart, Complete, List, Delete].into_iter().flat_map(each);
    for case in all.chain([(Complete, Fault::Blank), (List, Fault::Blank)]) {
        let (bucket, state) = bucket(&vec![case; ATTEMPTS_MAX as usize - 1]).await;
        bucket.put("a", small()).await.unwrap_or_else(|error| panic!("{case:?}: {error}"));
        assert_eq!(state.lock().objects["eu/a"], b"rows", "{case:?}");
        assert_eq!(bucket.list("a").await.unwrap(), ["a"], "{case:?}");
        bucket.remove("a").await.unwrap();
        let state = state.lock();
        assert!(state.objects.is_empty() && state.faults.is_empty(), "{case:?}");
    }
}

/// The retry gets `NoSuchUpload`, because the upload has become an object.
#[tokio::test]
async fn a_completion_whose_response_is_lost_is_a_success() {
    let (bucket, state) = bucket(&[(Operation::Complete, Fault::ResponseLost)]).await;
    bucket.put("a", small()).await.unwrap();
    assert_eq!(state.lock().objects["eu/a"], b"rows");
}

#[tokio::test]
async fn an_upload_is_aborted_after_a_refusal_or_too_many_attempts() {
    for (operation, status, code, attempts) in [
        (Operation::UploadPart, 403, "AccessDenied", 1),
        (Operation::UploadPart, 501, "NotImplemented", 1),
        (Operation::UploadPart, 503, "SlowDown", 5),
        (Operation::Complete, 404, "NoSuchUpload", 1),
        (Operation::Complete, 200, "InternalError", 5),
    ] {
        let (bucket, state) =
            bucket(&[(operation, Fault::Error(status, code)); 5][..attempts]).await;
        let error = bucket.put("a", small()).await.unwrap_err().to_string();
        assert!(error.contains(code) && !error.contains("X-Amz"), "{error}");
        assert_eq!(count(&state, operation), attempts, "{code}");
        let state = state.lock();
        assert!(state.objects.is_empty() && state.uploads.is_empty(), "{code}");
    }
}

#[tokio::test]
async fn a_list_has_all_pages() {
    let (bucket, state) = bucket(&[]).await;
    let keys = ["eu/n1.a", "eu/n1.b", "eu/n1.c", "eu/n2.a", "us/n1.d"];
    state.lock().objects.extend(keys.map(|key| (key.to_owned(), Vec::new())));
    assert_eq!(bucket.list("n1").await.unwrap(), ["n1.a", "n1.b", "n1.c"]);
}
