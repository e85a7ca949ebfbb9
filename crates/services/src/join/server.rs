//! The worker that handles join requests, which new hosts send to the peer port with an invitation
//! token.

use std::future::pending;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use firstcome_domain::audit::AuditEntry;
use firstcome_domain::command::{ClusterChange, ClusterRequest, InvitationRedeem};
use firstcome_domain::invitation::{Invitations, JoiningHost};
use firstcome_domain::{Action, Actor, Command, Outcome, Refusal, Role, View as _};
use firstcome_raft::{Failure, FailureReason, JoinCall, Member, MembershipChange, Node};
use firstcome_secrets::keys::MasterKey;
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpStream;
use tokio::sync::mpsc;

use super::messages::{JoinError, JoinRequest, JoinResponse};
use crate::names::BrowserPorts;
use crate::workers::Workers;

/// The most join requests that may be queued. They are handled one at a time.
const WAITING_MAX: usize = 16;
const DIAL_TIME: Duration = Duration::from_secs(3);
const NEW_TOKEN: &str = "get a new one with `sudo firstcome cluster invite` on a host of the shop";

/// A callback that returns the settings to give to a joining host, or a message that says why they
/// cannot be read.
pub type SettingsSource = Box<dyn Fn() -> Result<Value, String> + Send + Sync>;

/// Admits joining hosts, and gives each the master key and the settings.
pub struct JoinServer {
    /// The master key, which is sent to each admitted host.
    pub master: MasterKey,
    /// The ports on which this node serves browsers.
    pub ports: Option<BrowserPorts>,
    /// Supplies the settings that are sent to a joining host.
    pub settings: SettingsSource,
    /// This host's running node. It is unset while the node is starting.
    pub node: Arc<OnceLock<Node>>,
}

impl From<Failure> for JoinError {
    fn from(failure: Failure) -> Self {
        let FailureReason::Rejected(why) = failure.reason else {
            return Self::Later("it has no leader".to_owned());
        };
        Self::Later(why)
    }
}

impl JoinServer {
    /// Spawns the worker that answers hosts which ask to join the cluster, and returns the channel
    /// on which the peer port passes it their requests.
    pub fn start(self, workers: &mut Workers) -> mpsc::Sender<JoinCall> {
        let (sender, mut calls) = mpsc::channel::<JoinCall>(WAITING_MAX);
        workers.spawn("joining hosts", async move {
            while let Some(JoinCall { key, from, text, reply }) = calls.recv().await {
                let answer = self.answer(key, from, &text).await;
                drop(reply.send(serde_json::json!(answer).to_string()));
            }
            // The queue closes only when the node stops. Never return, because a worker that returns is
            // reported as failed.
            pending::<()>().await;
        });
        sender
    }

    /// Handles the join request in `text`: checks the invitation and the host's ports, redeems the
    /// invitation, and returns the master key and settings. A member that had the same address is
    /// removed.
    async fn answer(
        &self,
        key: [u8; 32],
        from: IpAddr,
        text: &str,
    ) -> Result<JoinResponse<Value>, JoinError> {
        let node = self.node.get().ok_or_else(|| JoinError::Later("it is starting".to_owned()))?;
        let unreadable = |_| JoinError::Refused("use the same release on all hosts".to_owned());
        let request: JoinRequest = serde_json::from_str(text).map_err(unreadable)?;
        let id = Sha256::digest(&request.secret).into();
        node.linearize().await?;
        let earlier = invited_host(node, &key, id)?;

        let address = SocketAddr::new(request.address.unwrap_or(from), request.peer_port);
        let members = node.cluster(true).await?.members;
        let is_other = |it: &&Member| earlier.is_none_or(|host| host.name() != it.name);
        let (gone, others): (Vec<&Member>, Vec<_>) =
            members.iter().filter(is_other).partition(|it| it.peer == address.to_string());
        let ports = self.ports;
        let mut warnings = check_ports(node.name(), address, ports, &request).await?;
        let settings = (self.settings)().map_err(JoinError::Later)?;

        let in_name = |it: &Member| it.name.strip_prefix('n')?.parse::<u32>().ok().map(u64::from);
        let numbers = members.iter().flat_map(|it| [Some(it.id), in_name(it)]);
        let numbers_used = numbers.flatten().max().unwrap_or_default();
        let redeem = InvitationRedeem { key, host: id, address: address.to_string(), numbers_used };
        let action = Action::InvitationRedeem(redeem);
        match node.propose(Command::by_node(action)).await?.outcome {
            Outcome::Done(_) => node.linearize().await?,
            Outcome::Refused(Refusal::IdInUse) => return Err(token_used_error()),
            Outcome::Refused(_) => return Err(expired()),
        };
        let name = invited_host(node, &key, id)?.ok_or_else(expired)?.name();
        tracing::info!(name, %address, "a new host has used an invitation, and gets the master key");
        // Remove any member with the new host's address, because that member can no longer be running there.
        for member in gone {
            remove(node, member).await?;
            warnings.push(format!("{} had this address, so it is no longer a member", member.name));
        }
        let entry = |it: &&Member| [it.name.clone(), it.api.clone(), it.peer.clone()];
        let members = others.iter().map(entry).collect();
        let master_key = self.master.to_file_text();
        Ok(JoinResponse {
            name,
            address: address.ip(),
            members,
            master_key,
            ports,
            settings,
            warnings,
        })
    }
}

/// Proposes an audit entry for the removal of a member, and then removes the member from the
/// cluster.
async fn remove(node: &Node, member: &Member) -> Result<(), JoinError> {
    let request = ClusterRequest::RemoveMember(member.id);
    let actor = Actor::User { id: AuditEntry::CLUSTER, role: Role::Admin };
    let action = Action::ClusterChange(ClusterChange { request });
    node.propose(Command::new(actor, action)).await?;
    Ok(node.change(MembershipChange::Remove(member.id)).await?)
}

/// Returns the host that has redeemed the invitation `key`, or `None` if it is unused. Fails if the
/// invitation is unknown, revoked or expired, or was redeemed by a host other than `id`.
fn invited_host(
    node: &Node,
    key: &[u8; 32],
    id: [u8; 32],
) -> Result<Option<JoiningHost>, JoinError> {
    let all = node.read(|rows| rows.get::<Invitations>(()))?.unwrap_or_default();
    let host = all.find(key, node.log_time()).ok_or_else(expired)?.host;
    if host.is_some_and(|it| it.id != id) { Err(token_used_error()) } else { Ok(host) }
}

fn token_used_error() -> JoinError {
    JoinError::Refused(format!("another host has used this token: {NEW_TOKEN}"))
}

/// Returns the error for an invitation that has expired or was revoked.
fn expired() -> JoinError {
    JoinError::Refused(format!(
        "this token has expired, as each does after an hour, or was revoked: {NEW_TOKEN}"
    ))
}

/// Connects back to the joining host to test its ports. Fails if its peer port `peer` is unreachable, or
/// if another program uses its HTTP or HTTPS port. An unreachable HTTP or HTTPS port only gives a
/// warning, because browsers may reach it by another route.
///
/// `request` says which ports other programs use, which ports the host is listening on for this test,
/// and what text it will send back. An HTTP or HTTPS port that it is not listening on is not tested.
/// `own` is this member's name, for the messages.
async fn check_ports(
    own: &str,
    peer: SocketAddr,
    ports: Option<BrowserPorts>,
    request: &JoinRequest,
) -> Result<Vec<String>, JoinError> {
    let ip = peer.ip();
    let ports = ports.map_or_default(|it| [Some(it.https), it.http]);
    let ports: Vec<u16> = ports.into_iter().flatten().collect();
    if let Some(port) = ports.iter().find(|port| request.busy.contains(port)) {
        let why = format!("port {port} of this host is in use: stop the program that has it");
        return Err(JoinError::Refused(why));
    }
    if !echoes(peer, &request.echo).await {
        return Err(JoinError::Refused(format!(
            "{own} cannot reach this host at {peer}: open that port, or name the host's public \
             address with --address. The token is still good"
        )));
    }
    let mut warnings = Vec::new();
    for port in ports {
        if request.listening.contains(&port) && !echoes((ip, port).into(), &request.echo).await {
            warnings.push(format!("{own} cannot reach port {port} of {ip}: open it for browsers"));
        }
    }
    Ok(warnings)
}

/// Returns whether a TCP connection to `address` receives the text `echo` before the timeout.
async fn echoes(address: SocketAddr, echo: &str) -> bool {
    let hear = async {
        let mut heard = vec![0; echo.len().max(1)];
        TcpStream::connect(address).await.ok()?.read_exact(&mut heard).await.ok().map(|_| heard)
    };
    tokio::time::timeout(DIAL_TIME, hear)
        .await
        .ok()
        .flatten()
        .is_some_and(|it| it == echo.as_bytes())
}
