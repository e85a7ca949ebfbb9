//! Backups and lost hosts with a real S3 server, `SeaweedFS`. Amazon's client checks the result.

use std::fmt::Write as _;
use std::fs::{self, File};
use std::hash::{BuildHasher as _, RandomState};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::Stdio;

use serde_json::json;

use crate::install::{from_pypi, require};
use crate::support::bucket_shop::{Host, World};
use crate::support::cluster::{free_ports, until};
use crate::support::lost_drop::lose_and_restore;
use crate::support::process::{Running, code, firstcome, ok, program, run, stderr, stdout};
use crate::support::serve::{SERVE, development_node, serving, terminate};

/// `SeaweedFS`, with the Unix sockets that it always makes in `/tmp`.
struct Weed {
    _process: Running,
    sockets: Vec<String>,
}

impl Drop for Weed {
    fn drop(&mut self) {
        for socket in &self.sockets {
            drop(fs::remove_file(socket));
        }
    }
}

/// Starts a server whose only key is `id` with `secret`; returns its port.
fn seaweedfs(here: &Path) -> (Weed, u16) {
    require("weed version", "seaweedfs from conda-forge");
    let key = json!({ "accessKey": "id", "secretKey": "secret" });
    let user = json!({ "name": "shop", "credentials": [key], "actions": ["Admin"] });
    fs::write(here.join("s3.json"), json!({ "identities": [user] }).to_string()).expect("a file");
    fs::create_dir(here.join("weed")).expect("a directory");
    let flags = "server -dir=weed -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false \
        -master.volumeSizeLimitMB=256 -volume.max=32 -volume.minFreeSpace=0 \
        -filer.localSocket=filer.sock -s3 -s3.config=s3.json -s3.localSocket=s3.sock \
        -s3.port.iceberg=0";
    let mut weed = program("weed", here, &flags.split(' ').collect::<Vec<_>>());
    let ports = free_ports(8);
    let mut sockets = Vec::new();
    for (server, ports) in ["s3", "master", "volume", "filer"].iter().zip(ports.chunks(2)) {
        weed.arg(format!("-{server}.port={}", ports[0]));
        weed.arg(format!("-{server}.port.grpc={}", ports[1]));
        sockets.push(format!("/tmp/seaweedfs-{server}-grpc-{}.sock", ports[1]));
    }
    let weed = Running(weed.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("weed"));
    let weed = Weed { _process: weed, sockets };
    until("SeaweedFS listens", || TcpStream::connect(("127.0.0.1", ports[0])).ok());
    (weed, ports[0])
}

/// Leaves a data directory whose backup is larger than one part of 16 MiB.
fn fill_shop(here: &Path) {
    let (node, address) = development_node(here);
    let random = RandomState::new();
    for file in 0..2 {
        let mut csv = "name,price,stock,description\n".to_owned();
        for line in 0..420 {
            // Characters of four bytes, which compress poorly.
            let noise = |n| u32::try_from(random.hash_one((file, line, n)) % 0xA000).ok();
            let noise: String =
                (0..5000).filter_map(|n| char::from_u32(0x2_0000 + noise(n)?)).collect();
            writeln!(csv, "Lamp {file} {line},100KRW,1,{noise}").expect("text");
        }
        fs::write(here.join("lamps.csv"), csv).expect("a file");
        ok(here, &format!("import products lamps.csv --url http://{address}"));
    }
    assert_eq!(terminate(node), 0);
}

#[test]
fn doctor_does_not_report_missing_backups_while_the_bucket_is_unresponsive() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let silent = TcpListener::bind("127.0.0.1:0").expect("a port");
    fs::write(here.join("secret"), "secret").expect("a file");
    let url =
        format!("--set=backup.s3.url=http://{}/shop", silent.local_addr().expect("an address"));
    let key = [&*url, "--set=backup.s3.key_id=id", "--set=backup.s3.secret_file=secret"];
    let (_node, address, _log) = serving(firstcome(here, &[SERVE, &key].concat()));
    let _asked = silent.accept().expect("the node lists the bucket");
    let shown = until("doctor answers", || {
        let shown = stdout(&run(here, &["doctor", "--url", &format!("http://{address}")]));
        shown.contains("The seller has no").then_some(shown)
    });
    assert!(!shown.contains("No backups are scheduled"), "{shown}");
}

#[test]
fn multipart_backups_are_uploaded_to_a_bucket_with_object_lock_and_older_ones_are_pruned() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    from_pypi(here, &["boto3>=1.40,<2"]);
    fill_shop(here);
    let (_weed, port) = seaweedfs(here);
    let boto = |script: &str| {
        let script = format!(
            "import boto3\nbucket = boto3.Session('id', 'secret', region_name='us-east-1')\
             .resource('s3', endpoint_url='http://127.0.0.1:{port}').Bucket('shop')\n{script}"
        );
        let mut python = program("venv/bin/python", here, &["-c", &script]);
        let output = python.env("AWS_EC2_METADATA_DISABLED", "true").output().expect("python");
        assert_eq!(code(&output), 0, "{}", stderr(&output));
        stdout(&output)
    };
    let foreign = "eu/dev2.2001-01-01T00-00-00.000Z.backup";
    let old = "eu/dev.2001-01-01T00-00-00.000Z.backup";
    boto(&format!(
        "bucket.create(ObjectLockEnabledForBucket=True)\n\
         rule = dict(DefaultRetention=dict(Mode='COMPLIANCE', Days=1))\n\
         lock = dict(ObjectLockEnabled='Enabled', Rule=rule)\n\
         bucket.meta.client.put_object_lock_configuration(Bucket='shop', ObjectLockConfiguration=lock)\n\
         for key in '{foreign}', '{old}': bucket.put_object(Key=key, Body=b'rows')"
    ));

    let log = || fs::read_to_string(here.join("log")).expect("the log");
    let start = |secret: &str| {
        fs::write(here.join("secret"), secret).expect("a file");
        let mut serve = firstcome(here, SERVE);
        serve.arg(format!("--set=backup.s3.url=http://127.0.0.1:{port}/shop/eu"));
        serve.args(["--set=backup.s3.key_id=id", "--set=backup.s3.secret_file=secret"]);
        serve.arg("--set=backup.keep=1").stderr(File::create(here.join("log")).expect("a log"));
        Running(serve.spawn().expect("the program starts"))
    };
    let node = start("wrong\n");
    until("the log says what is wrong", || log().find("SignatureDoesNotMatch"));
    assert!(!log().contains("X-Amz"), "a signed URL is in the log");
    assert_eq!(terminate(node), 0);

    let _node = start("secret\n");
    until("a backup was made", || log().find("a backup is in"));
    let keys = until("the old backup is removed", || {
        Some(boto("print(*(it.key for it in bucket.objects.all()))")).filter(|it| !it.contains(old))
    });
    let keys: Vec<_> = keys.split_whitespace().collect();
    assert_eq!(keys[1..], [foreign]);
    let stored = boto(&format!(
        "it = bucket.Object('{}')\nit.download_file('newest')\nprint(it.e_tag, it.object_lock_mode)",
        keys[0]
    ));
    // The ETag of a multipart upload ends with the number of parts.
    let (parts, lock) =
        stored.rsplit_once('-').and_then(|it| it.1.split_once("\" ")).expect("parts");
    assert!(parts != "1" && lock == "COMPLIANCE\n", "{stored}");
    ok(here, "backup verify newest");
}

/// Destroys and restores the shop in 20 rounds, each at a different moment. `hosts` prepares each
/// round.
fn lose_twenty_times(first_seed: u64, hosts: impl Fn(&World, Host) -> Vec<Host>) {
    let here = tempfile::tempdir().expect("a directory");
    let (_weed, port) = seaweedfs(here.path());
    let url = format!("http://127.0.0.1:{port}/shop");
    let curl = |flags: &[&str]| {
        let signed = "-sf --noproxy * --aws-sigv4 aws:amz:us-east-1:s3 --user id:secret \
            -H x-amz-content-sha256:UNSIGNED-PAYLOAD";
        let mut curl = program("curl", here.path(), &signed.split(' ').collect::<Vec<_>>());
        Some(curl.args(flags).output().expect("curl")).filter(|it| code(it) == 0)
    };
    until("the bucket is created", || curl(&["-XPUT", &url]));
    let world = World::new(&format!("{url}/eu"));
    let mut host = world.found("");
    world.connect_bucket(&host);
    until("the bucket is claimed", || stdout(&curl(&[&url])?).find(".claim<"));
    for seed in first_seed..first_seed + 20 {
        host = lose_and_restore(&world, hosts(&world, host), seed);
    }
}

#[test]
fn every_paid_order_is_restored_at_whatever_moment_the_only_host_is_lost() {
    lose_twenty_times(100, |_, host| vec![host]);
}

#[test]
fn every_paid_order_is_restored_when_all_three_hosts_are_lost_after_a_leader_change() {
    lose_twenty_times(200, World::grow);
}
