//! `firstcome cluster grow`: one more node for a cluster that `cluster start` runs.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use firstcome_api_types::op;
use firstcome_api_types::words::MemberRole;
use firstcome_domain::Role;
use firstcome_load::local_cluster;
use firstcome_terminal::client::Client;
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::{credentials, output};
use tokio::time::sleep;

use crate::command::member::tolerates;

/// How long the new node may take to become a voter.
const JOIN_LIMIT: Duration = Duration::from_mins(1);
const POLL_PAUSE: Duration = Duration::from_millis(100);

#[derive(clap::Args)]
pub(super) struct Args {
    /// Directory of the cluster, as given to `cluster start`.
    #[arg(long, value_name = "DIR", default_value = "cluster")]
    dir: PathBuf,
}

pub(super) async fn run(Args { dir }: Args) -> anyhow::Result<Exit> {
    require_running(&dir)?;
    let keys = credentials::derive(&credentials::load(&dir.join("master.key"))?)?;
    let (name, address) = local_cluster::add_node(&dir)?;
    let client = Client::as_new_user(&address, None, &keys, Role::Admin, Duration::from_secs(2))?;
    output::note(&format!("{name} is joining, which takes some seconds"));
    let deadline = Instant::now() + JOIN_LIMIT;
    while Instant::now() < deadline {
        if let Ok(cluster) = client.get(op::get_cluster()).await
            && cluster.members.iter().any(|it| it.name == name && it.role == MemberRole::Voter)
        {
            let tolerates = tolerates(cluster.can_lose);
            output::line(&format!(
                "{name} has joined at http://{address}; the cluster {tolerates}"
            ));
            return Ok(Exit::Done);
        }
        sleep(POLL_PAUSE).await;
        require_running(&dir)?;
    }
    let log = dir.join(format!("{name}.log"));
    let message =
        format!("{name} has not joined within a minute, and keeps trying: see {}", log.display());
    Err(ExitError::new(Exit::Temporary, message).into())
}

/// Fails unless `dir` has a `.pid` file, which `cluster start` keeps there for each node that it runs.
fn require_running(dir: &Path) -> Result<(), ExitError> {
    let mut files = std::fs::read_dir(dir).into_iter().flatten().flatten();
    if files.any(|file| file.path().extension() == Some("pid".as_ref())) {
        return Ok(());
    }
    let dir = dir.display();
    let message =
        format!("no trial cluster runs in {dir}: run `firstcome cluster start`, or pass --dir");
    Err(ExitError::new(Exit::Usage, message))
}
