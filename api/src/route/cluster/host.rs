//! Routes for `firstcome init` and `firstcome join`: invitations that let a new machine join the
//! cluster, and the progress of the shop's setup.

use firstcome_api_types::host::{
    InstallationBody, InvitationBody, ListedInvitation, NewInvitation,
};
use firstcome_api_types::{op, rfc3339};
use firstcome_domain::command::{InvitationCreate, InvitationRevoke};
use firstcome_domain::invitation::{Invitation, Invitations, JoiningHost};
use firstcome_domain::{Action, Millis, View as _};
use firstcome_services::application::has_admin;
use firstcome_storage::query::ReadView;

use super::{CHANGE, READ, certs, rejected};
use crate::openapi::spec::{Form, IfMatch, MasterKey, Parameter, Reads, parameter};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::response::cluster::member_body;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

const ID: Parameter =
    parameter("id", Form::Sample("inv_3d4017c3e843895a"), "ID of the invitation.");

routes! {
    with { reads: Reads::None, master_key: MasterKey::Accepted, ..READ }

    /// Returns the cluster's members and the shop's certificate, as this node knows them. Accepts a
    /// token signed with the master key, because there may be no admin yet.
    get_installation => installation;

    with { master_key: MasterKey::Required, body_optional: false, ..CHANGE }

    /// Creates an invitation with which the holder of a key pair can fetch the master key and join the
    /// cluster, once and within an hour. Needs a token signed with the master key, because otherwise a
    /// stolen session could obtain that key.
    create_invitation => invite;

    with { master_key: MasterKey::Accepted, ..READ }

    /// Lists the invitations that have not expired, the oldest first, on one page unless `limit` is sent.
    list_invitations => list;

    with { master_key: MasterKey::Accepted, ..CHANGE }

    /// Revokes an invitation. A host that has already joined with it stays a member.
    revoke_invitation { names: &[ID], if_match: IfMatch::Unused, status: 204, codes: &[NoQuorum] } => revoke;
}

async fn installation(call: Call) -> Result<ApiResponse, Problem> {
    let cluster = call.app.node.cluster(true).await?;
    let body = InstallationBody {
        object: "installation".into(),
        members: cluster.members.iter().map(member_body).collect(),
        cluster_uuid: cluster.cluster_uuid,
        node: cluster.node_name,
        has_admin: call.read_applied(has_admin)?.value,
        acme: certs::acme_status(&call)?,
    };
    ApiResponse::json(call.route, &body)
}

async fn invite(call: Call) -> Result<ApiResponse, Problem> {
    let NewInvitation { public_key } = call.json()?;
    let key = hex::decode(public_key).ok().and_then(|key| key.try_into().ok());
    let key =
        key.ok_or_else(|| Problem::field("/public_key", "invalid", "must be 64 hex digits"))?;
    if !call.app.options.admits_hosts {
        let why = "a token needs a node with a peer port and without certificate files: add the \
                   member with `firstcome cluster join` (/manual/operate/setup#add-a-node-by-hand)";
        return Err(rejected(why.to_owned()));
    }
    let reply = call.propose(Action::InvitationCreate(InvitationCreate { key })).await?;
    call.await_applied(&reply).await?;
    let all = call.read_applied(|rows| rows.get::<Invitations>(()))?.value.unwrap_or_default();
    let made = all.find(&key, reply.decided.now).ok_or_else(|| Problem::new(Code::NotReady))?;
    let members = call.app.node.cluster(true).await?.members;
    let body = InvitationBody {
        object: "invitation".into(),
        id: made.id(),
        peers: members.into_iter().map(|member| member.peer).collect(),
        key_version: call.ring()?.active,
        expires_at: rfc3339::format(made.expires_at),
    };
    Ok(call.wrote(&body, &reply)?.located("/v1/cluster".to_owned()))
}

/// Returns the invitations that have not expired.
fn unexpired(rows: &ReadView, now: Millis) -> Vec<Invitation> {
    let row = rows.get::<Invitations>(()).unwrap_or_default();
    row.all.iter().filter(|it| now < it.expires_at).cloned().collect()
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let read = call.read(|rows| unexpired(rows, call.now())).await?;
    let body = |it: &Invitation| ListedInvitation {
        object: "invitation".into(),
        id: it.id(),
        expires_at: rfc3339::format(it.expires_at),
        used_by: it.host.map(JoiningHost::name),
    };
    call.short_list(&read.value.iter().map(body).collect::<Vec<_>>(), read.revision.get())
}

async fn revoke(call: Call) -> Result<ApiResponse, Problem> {
    call.app.linearize().await?;
    let all = call.read_applied(|rows| unexpired(rows, call.now()))?.value;
    let found = all.iter().find(|it| it.id().eq_ignore_ascii_case(&call.path_id));
    let missing =
        || Problem::new(Code::NotFound).detail("There is no such invitation, or it has expired.");
    let revoke = InvitationRevoke { key: found.ok_or_else(missing)?.key };
    call.wrote(&(), &call.propose(Action::InvitationRevoke(revoke)).await?)
}
