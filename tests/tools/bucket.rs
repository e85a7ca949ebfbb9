//! Scheduled backups to a real S3 server, moto. Amazon's own client looks at the result.

use std::fs::{self, File};
use std::net::TcpStream;
use std::process::Stdio;

use crate::install::from_pypi;
use crate::support::cluster::{free_ports, until};
use crate::support::process::{Running, code, firstcome, ok, program, stderr, stdout};
use crate::support::serve::SERVE;

#[test]
fn a_bucket_gets_backups_once_it_exists_and_keeps_the_newest() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    from_pypi(here, &["moto[s3]==5.2.1", "flask", "flask-cors"]);
    let python = "venv/bin/python";
    let port = free_ports(1)[0];
    let mut moto = program(python, here, &["-m", "moto.server", "-p", &port.to_string()]);
    let _moto = Running(moto.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("moto"));
    until("moto listens", || TcpStream::connect(("127.0.0.1", port)).ok());
    let boto = |script: &str| {
        let script = format!(
            "import boto3\nbucket = boto3.Session('id', 'secret', region_name='us-east-1')\
             .resource('s3', endpoint_url='http://127.0.0.1:{port}').Bucket('shop')\n{script}"
        );
        let output = program(python, here, &["-c", &script]).output().expect("python");
        assert_eq!(code(&output), 0, "{}", stderr(&output));
        stdout(&output)
    };

    fs::write(here.join("secret"), "secret\n").expect("a file");
    let mut serve = firstcome(here, SERVE);
    serve.arg(format!("--set=backup.s3.url=http://127.0.0.1:{port}/shop/eu"));
    serve.args(["--set=backup.s3.key_id=id", "--set=backup.s3.secret_file=secret"]);
    serve.args(["--set=backup.every=1s", "--set=backup.keep=2"]);
    serve.stderr(File::create(here.join("log")).expect("a log"));
    let node = Running(serve.spawn().expect("the program starts"));
    let log = || fs::read_to_string(here.join("log")).expect("the log");
    until("the log says what is wrong", || log().find("NoSuchBucket"));
    let foreign = "eu/dev2.2001-01-01T00-00-00.000Z.backup";
    boto(&format!("bucket.create()\nbucket.put_object(Key='{foreign}')"));
    until("four backups were made", || log().matches("a backup is in").nth(3).map(drop));
    drop(node);

    let keys = boto(
        "keys = [it.key for it in bucket.objects.all()]\n\
         bucket.download_file(keys[-2], 'newest')\n\
         print(*keys)",
    );
    assert!(keys.contains(foreign), "{keys}");
    let own = keys.matches("eu/dev.").count();
    assert!((2..=3).contains(&own), "two, and perhaps one that is new: {keys}");
    ok(here, "backup verify newest");
    assert!(!log().contains("X-Amz"), "a signed URL is in the log");
}
