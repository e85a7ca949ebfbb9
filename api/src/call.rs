//! What a handler works with: the checked request, the node behind it, and the response.

use std::net::IpAddr;
use std::str::FromStr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use axum::body::Body;
use bytes::Bytes;
use firstcome_domain::command::Newcomer;
use firstcome_domain::receipt::ReceiptKey;
use firstcome_domain::throttle::Device;
use firstcome_domain::user::User;
use firstcome_domain::value::{EmailIndex, Language};
use firstcome_domain::{
    Action, Actor, Command, Done, Millis, Outcome, Permission, Refusal, Revision, Role, UserId,
    View as _, find_receipt,
};
use firstcome_raft::{Executed, Failure, FailureReason, Reply};
use firstcome_secrets::account;
use firstcome_secrets::external::ExternalName;
use firstcome_secrets::keys::Mac;
use firstcome_secrets::seal::DataKey;
use firstcome_storage::query::{Direction, ReadView};
use http::{HeaderMap, StatusCode};
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;
use xxhash_rust::xxh3::xxh3_64;

use crate::access::Caller;
use crate::app::App;
use crate::json::Json;
use crate::paging::{ListName, Position};
use crate::problem::{Code, Problem};
use crate::query::{Consistency, Query};
use crate::spec::{Reads, Spec, Success};
use crate::{bearer, body, idempotency, identity, prefers_korean, stream};

/// How long a node may need to apply what was decided for one of its clients.
const DECIDED_WAIT: Duration = Duration::from_secs(5);
/// How often a change without `If-Match` is proposed.
const ATTEMPTS_MAX: u32 = 5;

/// A request that passed all checks of the edge.
pub(crate) struct Call {
    pub(crate) app: Arc<App>,
    pub(crate) route: &'static Spec,
    pub(crate) caller: Option<Caller>,
    /// Where the client is, if rate limits apply to it.
    pub(crate) address: Option<IpAddr>,
    /// The id in the path; empty if the route has none.
    pub(crate) path_id: String,
    /// The second id in the path, of something that belongs to the first.
    pub(crate) inner_id: String,
    pub(crate) headers: HeaderMap,
    pub(crate) query: Query,
    pub(crate) body: Bytes,
    pub(crate) key: Option<String>,
    /// What the next proposal leaves behind of a customer of whom nothing was kept so far.
    pub(crate) newcomer: Mutex<Option<Box<Newcomer>>>,
    /// Of a keyed request, once its body was typed.
    pub(crate) fingerprint: OnceLock<[u8; 32]>,
}

/// The page that a request asks for.
pub(crate) struct PageRequest<P> {
    pub(crate) list: ListName,
    /// `Down` unless the route is sortable and the request asks for `asc`.
    pub(crate) direction: Direction,
    /// The last row of the previous page.
    pub(crate) after: Option<P>,
    /// Maximum number of rows.
    pub(crate) limit: usize,
}

/// Whose personal data a request brings.
pub(crate) struct Customer {
    pub(crate) id: UserId,
    /// How a shop's own user is called there, if that may not be kept yet.
    pub(crate) name: Option<ExternalName>,
}

impl Customer {
    /// The caller.
    pub(crate) fn caller(call: &Call) -> Result<Self, Problem> {
        let caller = call.caller()?;
        let token = || bearer::sent(&call.headers).ok().flatten();
        let name = || call.app.options.issuers.name_in(token()?);
        Ok(Self { id: caller.id, name: caller.is_new.then(name).flatten() })
    }

    /// The customer whom staff or a shop's server name: by the id in `field`, or by the name that
    /// they have in the shop.
    pub(crate) fn named(
        call: &Call,
        (field, id): (&str, Option<&str>),
        issuer: Option<&str>,
        subject: Option<&str>,
    ) -> Result<Self, Problem> {
        match (id, subject) {
            (Some(id), None) if issuer.is_none() => {
                let invalid =
                    |_| Problem::field(format!("/{field}"), "invalid", "must be a usr_... id");
                Ok(Self { id: id.parse().map_err(invalid)?, name: None })
            }
            (None, Some(subject)) => {
                let name = call.app.options.issuers.customer(issuer, subject);
                let name = name.map_err(|(field, detail)| {
                    Problem::field(format!("/{field}"), "invalid", detail)
                })?;
                Ok(Self { id: name.id(), name: Some(name) })
            }
            _ => {
                let detail = format!("name the customer by {field} or by external_subject");
                Err(Problem::field(format!("/{field}"), "required", detail))
            }
        }
    }
}

/// What one read returned, and the revision it was served at.
pub(crate) struct Read<R> {
    pub(crate) value: R,
    pub(crate) revision: Revision,
}

impl Call {
    /// The caller. Routes that are not public always have one.
    pub(crate) fn caller(&self) -> Result<Caller, Problem> {
        self.caller.ok_or_else(|| Problem::new(Code::TokenMissing))
    }

    /// The `{id}` of the path. Text that is not an id gives 404, like an unknown id.
    pub(crate) fn id<T: FromStr>(&self) -> Result<T, Problem> {
        self.path_id.parse().map_err(|_| Problem::new(Code::NotFound))
    }

    /// The second id of the path.
    pub(crate) fn inner_id<T: FromStr>(&self) -> Result<T, Problem> {
        self.inner_id.parse().map_err(|_| Problem::new(Code::NotFound))
    }

    /// The typed body. If the request has a key, the same parse gives its fingerprint.
    pub(crate) fn json<T: DeserializeOwned>(&self) -> Result<T, Problem> {
        let mac = self.key.as_ref().map(|_| self.fingerprint_key()).transpose()?;
        body::parse(&self.headers, &self.body, self.route.body_optional, |tree| {
            if let Some(mac) = mac {
                self.fingerprint.get_or_init(|| self.fingerprint_with(mac, tree));
            }
        })
    }

    fn fingerprint_key(&self) -> Result<Mac, Problem> {
        // The edge has seen to it that the keyring is known before a write comes here.
        self.app.keys.fingerprint().ok_or_else(|| Problem::new(Code::NotReady))
    }

    fn fingerprint_with(&self, mac: Mac, body: &Json<'_>) -> [u8; 32] {
        idempotency::fingerprint(mac, self.route, &self.path_id, body)
    }

    /// The receipt key of a keyed request.
    fn receipt_key(&self, principal: &[u8]) -> Result<Option<ReceiptKey>, Problem> {
        let Some(key) = self.key.as_deref() else { return Ok(None) };
        let mac = self.fingerprint_key()?;
        let fingerprint = self.fingerprint.get_or_init(|| {
            // The handler did not read the body, but it is still part of the request.
            let tree = serde_json::from_slice(&self.body).unwrap_or(Json::Null);
            self.fingerprint_with(mac, &tree)
        });
        let scope = idempotency::scope(principal, self.route, key.as_bytes());
        Ok(Some(ReceiptKey { scope, fingerprint: *fingerprint }))
    }

    /// Whether a request with this key has an outcome, which a repeat gets again. The rows of this
    /// node must be current.
    pub(crate) fn is_repeat(&self, principal: &[u8]) -> Result<bool, Problem> {
        let Some(key) = self.receipt_key(principal)? else { return Ok(false) };
        let now = self.now();
        let receipt = self.app.node.read(|rows| find_receipt(rows, key.scope))?;
        Ok(receipt.is_some_and(|(receipt, _)| now < receipt.expires_at))
    }

    /// The version that `If-Match` names, on a route that requires one.
    pub(crate) fn if_match(&self) -> Result<u64, Problem> {
        self.if_match_sent()?.ok_or_else(|| Problem::new(Code::PreconditionRequired))
    }

    /// The version that `If-Match` names, if it is sent: of a weak tag too, since only versions are
    /// compared. A foreign tag matches no version.
    pub(crate) fn if_match_sent(&self) -> Result<Option<u64>, Problem> {
        let mut sent = self.headers.get_all(http::header::IF_MATCH).iter();
        let Some(tag) = sent.next() else { return Ok(None) };
        let tag = tag.to_str().map(str::trim).unwrap_or_default();
        if tag.is_empty() || tag == "*" || tag.contains(',') || sent.next().is_some() {
            let detail = "send exactly one ETag, that of the object you read, such as \"3\"";
            return Err(Problem::field("/header/If-Match", "invalid", detail));
        }
        let tag = tag.strip_prefix("W/").unwrap_or(tag);
        let tag = tag.strip_prefix('"').and_then(|tag| tag.strip_suffix('"')).unwrap_or(tag);
        let digits = tag.split_once('-').map_or(tag, |(version, _)| version);
        Ok(Some(digits.parse().unwrap_or(u64::MAX)))
    }

    /// The key that opens a user's personal data, read from the rows of this node: a user has it
    /// before any row with such data.
    pub(crate) fn owner(&self, id: UserId) -> Result<Option<DataKey>, Problem> {
        let user = self.app.node.read(|rows| rows.get::<User>(id))?;
        Ok(DataKey::of(&self.app.keys, user.as_deref())?)
    }

    /// The key that seals a customer's personal data in this request. For a customer without a key,
    /// it is a new one. That key, and the name of a shop's own user, are stored with the next
    /// proposal: see [`Call::propose_sealed`].
    pub(crate) fn keeper(&self, customer: Customer) -> Result<DataKey, Problem> {
        let Customer { id, name } = customer;
        let keys = &self.app.keys;
        let user = self.app.node.read(|rows| rows.get::<User>(id))?;
        let known = DataKey::of(keys, user.as_deref())?;
        let name = name.filter(|_| user.is_none_or(|user| user.external.is_none()));
        let is_known = known.is_some() && name.is_none();
        let key = known.map_or_else(|| DataKey::draw(keys, id), Ok)?;
        if !is_known {
            let external = name.map(|name| account::seal_name(&key, &name)).transpose()?;
            let newcomer = Newcomer { id, data_key: key.wrapped.clone(), external };
            *self.newcomer.lock() = Some(Box::new(newcomer));
        }
        Ok(key)
    }

    /// The `id` of the last event that a client got before it came back.
    pub(crate) fn last_event_id(&self) -> Option<&str> {
        self.headers.get("last-event-id")?.to_str().ok()
    }

    /// Whether the client wants server-sent events.
    pub(crate) fn wants_stream(&self) -> bool {
        let accept = self.headers.get(http::header::ACCEPT).and_then(|value| value.to_str().ok());
        accept.is_some_and(|text| text.contains(stream::MEDIA))
    }

    /// The language that the client prefers.
    pub(crate) fn language(&self) -> Language {
        if prefers_korean(&self.headers) { Language::Korean } else { Language::English }
    }

    /// Refuses a request that names an e-mail address too often.
    pub(crate) fn limit_email(&self, email: EmailIndex, device: Device) -> Result<(), Problem> {
        let checked = self.address.and_then(|_| self.app.limits.check_email(email, device));
        checked.and_then(|checked| checked.refusal()).map_or(Ok(()), Err)
    }

    /// Refuses a client that has too many mails sent.
    pub(crate) fn limit_mail(&self) -> Result<(), Problem> {
        let checked = self.address.and_then(|client| self.app.limits.check_mail(client));
        checked.and_then(|checked| checked.refusal()).map_or(Ok(()), Err)
    }

    /// Log time as this node sees it.
    pub(crate) fn now(&self) -> Millis {
        self.app.node.log_time()
    }

    /// Reads rows, with the consistency the request asks for.
    pub(crate) async fn read<R>(
        &self,
        read: impl FnOnce(&ReadView) -> R,
    ) -> Result<Read<R>, Problem> {
        if self.consistency()? == Consistency::Linearizable {
            self.linearize().await?;
            // A node that just joined may have met the keyring only now.
            self.app.keyring.follow()?;
        }
        self.read_applied(read)
    }

    /// Reads rows that a write depends on: as they are, whatever reads default to.
    pub(crate) async fn read_current<R>(
        &self,
        read: impl FnOnce(&ReadView) -> R,
    ) -> Result<Read<R>, Problem> {
        self.linearize().await?;
        self.read_applied(read)
    }

    /// Waits until this node has applied everything that was acknowledged before. That may have
    /// ended the session of the caller or changed their role.
    async fn linearize(&self) -> Result<(), Problem> {
        self.app.node.linearize().await?;
        let Some(caller) = self.caller else { return Ok(()) };
        identity::permitted(self.route, identity::again(&self.app, caller)?).map(drop)
    }

    /// Reads rows as this node has applied them.
    pub(crate) fn read_applied<R>(
        &self,
        read: impl FnOnce(&ReadView) -> R,
    ) -> Result<Read<R>, Problem> {
        Ok(self.app.node.read(|view| Read {
            revision: view.applied().revision.unwrap_or_default(),
            value: read(view),
        })?)
    }

    /// The consistency of this read.
    pub(crate) fn consistency(&self) -> Result<Consistency, Problem> {
        let default = match self.route.reads {
            Reads::Local => Consistency::Local,
            Reads::Default | Reads::None => self.app.options.default_consistency,
        };
        Ok(self.query.consistency()?.unwrap_or(default))
    }

    /// Proposes an action as the caller. The reply is never a refusal: that becomes a problem.
    pub(crate) fn propose(&self, action: Action) -> impl Future<Output = Result<Reply, Problem>> {
        // Outside /v1/admin everyone acts as a customer: staff reach other customers' rows only
        // there.
        let role =
            if self.route.permission == Permission::Own { Role::Customer } else { Role::Admin };
        let command = self.caller().and_then(|caller| {
            let receipt = self.receipt_key(caller.id.to_string().as_bytes())?;
            Ok(self.command(caller.actor(role), receipt, action))
        });
        async { self.decide(command?).await }
    }

    /// Proposes an action that has personal data. If that was sealed with a key that is no longer
    /// right, because another request of the customer or a change of the master key was first, it is
    /// made once more.
    pub(crate) async fn propose_sealed(
        &self,
        make: impl Fn() -> Result<Action, Problem>,
    ) -> Result<Reply, Problem> {
        match self.propose(make()?).await {
            Err(problem) if problem.code() == Code::NotReady => {
                self.app.keyring.follow()?;
                self.propose(make()?).await
            }
            reply => reply,
        }
    }

    /// Proposes a change of an object; `make` reads it as it is now. Without `If-Match`, a change that
    /// came second is made anew.
    pub(crate) async fn propose_change<F>(
        &self,
        if_version: Option<u64>,
        make: impl Fn() -> F,
    ) -> Result<Reply, Problem>
    where
        F: Future<Output = Result<Action, Problem>>,
    {
        for _ in 1..ATTEMPTS_MAX {
            match self.propose(make().await?).await {
                Err(problem) if problem.code() == Code::VersionMismatch && if_version.is_none() => {
                }
                reply => return reply,
            }
        }
        self.propose(make().await?).await
    }

    /// Proposes an action; `principal` says whose the `Idempotency-Key` is, if there is one.
    pub(crate) async fn propose_as(
        &self,
        actor: Actor,
        principal: &[u8],
        action: Action,
    ) -> Result<Reply, Problem> {
        let receipt = self.receipt_key(principal)?;
        self.decide(self.command(actor, receipt, action)).await
    }

    /// Proposes one of the many actions of a request, once per `part`: a request that is repeated
    /// gets the first outcome.
    pub(crate) async fn propose_part(
        &self,
        part: [u8; 32],
        action: Action,
    ) -> Result<Reply, Problem> {
        let caller = self.caller()?;
        let scope = idempotency::scope(caller.id.to_string().as_bytes(), self.route, &part);
        let receipt = ReceiptKey { scope, fingerprint: part };
        self.decide(self.command(caller.actor(Role::Admin), Some(receipt), action)).await
    }

    /// Boxed: a command is large, and each future on its way would hold a copy.
    fn command(&self, actor: Actor, receipt: Option<ReceiptKey>, action: Action) -> Box<Command> {
        Box::new(Command { actor, receipt, newcomer: self.newcomer.lock().take(), action })
    }

    async fn decide(&self, command: Box<Command>) -> Result<Reply, Problem> {
        let receipt = command.receipt;
        let reply = self.app.node.propose(command).await?;
        let Outcome::Refused(refusal) = &reply.outcome else { return Ok(reply) };
        let is_retired = *refusal == Refusal::KeyVersionRetired;
        let is_retired = is_retired && self.route.permission != Permission::KeysRotate;
        if is_retired || *refusal == Refusal::DataKeyDiffers {
            // Sealed by a node that lags behind; nothing happened. A repeat follows the rows.
            self.app.node.linearize().await?;
            return Err(Problem::new(Code::NotReady));
        }
        let problem = Problem::refused(refusal, reply.decided, reply.early);
        let seed = receipt.and_then(|key| key.scope.0.first_chunk().copied());
        Err(problem.replay(reply.replayed).seeded(seed.map(u128::from_be_bytes)))
    }

    /// The user whom a decision was about, as this node has them once it has applied it. Outcomes only
    /// name users, so that nothing of a person outlives them in a receipt.
    pub(crate) async fn decided_user(&self, reply: &Reply) -> Result<Arc<User>, Problem> {
        let Outcome::Done(Done::User(id)) = reply.outcome else { return Err(unexpected(reply)) };
        let applied = self.app.node.wait_applied(reply.decided.revision, DECIDED_WAIT).await;
        // It was decided, so the client must not take it for undone.
        let unknown = Failure { reason: FailureReason::OutcomeUnknown, executed: Executed::Maybe };
        applied.map_err(|_| unknown)?;
        let user = self.app.node.read(|rows| rows.get::<User>(id))?;
        user.ok_or_else(|| unexpected(reply))
    }

    /// The page of a list that this request asks for. `filters` are query parameters.
    pub(crate) fn page_of<P: Position>(
        &self,
        list: ListName,
        filters: &[&str],
    ) -> Result<PageRequest<P>, Problem> {
        let (direction, limit) = (self.query.direction()?, self.query.limit()?);
        let list = list.filters(&self.query, filters).direction(direction);
        let after = list.after(&self.app.keys, self.query.get("cursor"))?;
        Ok(PageRequest { list, direction, after, limit })
    }

    /// A page of a list.
    pub(crate) fn page<T: Serialize>(
        &self,
        list: &ListName,
        items: &[T],
        next: Option<&impl Position>,
        revision: Revision,
    ) -> Result<Answer, Problem> {
        let next_cursor = next.and_then(|key| list.cursor(&self.app.keys, key));
        let page = ListBody { object: "list", data: items, next_cursor };
        Answer::json(self.route, &page).map(|answer| answer.at(revision))
    }

    /// The response to a read of one object.
    pub(crate) fn shown<T: Serialize>(
        &self,
        body: &T,
        revision: Revision,
    ) -> Result<Answer, Problem> {
        Ok(Answer::json(self.route, body)?.at(revision))
    }

    /// The response to a write. It depends on the outcome alone, so a replay is equal byte for byte.
    pub(crate) fn wrote<T: Serialize>(&self, body: &T, reply: &Reply) -> Result<Answer, Problem> {
        let mut answer = Answer::json(self.route, body)?.at(reply.decided.revision);
        answer.replayed = reply.replayed;
        Ok(answer)
    }
}

/// The outcome does not fit the command that was proposed: a bug.
pub(crate) fn unexpected(reply: &Reply) -> Problem {
    // Only the kind is logged: outcomes hold rows, and those may hold personal data.
    let kind = match &reply.outcome {
        Outcome::Done(done) => std::mem::discriminant(done),
        Outcome::Refused(_) => return Problem::new(Code::Internal),
    };
    tracing::error!(outcome = ?kind, "outcome does not fit its command");
    Problem::new(Code::Internal)
}

#[derive(Serialize)]
struct ListBody<'a, T> {
    object: &'static str,
    data: &'a [T],
    next_cursor: Option<String>,
}

/// A successful response.
pub(crate) struct Answer {
    pub(crate) status: StatusCode,
    pub(crate) media: &'static str,
    pub(crate) body: Bytes,
    pub(crate) location: Option<String>,
    pub(crate) version: Option<u64>,
    pub(crate) revision: Option<Revision>,
    pub(crate) replayed: bool,
    /// Anyone may keep it for a moment.
    pub(crate) is_cacheable: bool,
    /// The body is gzip.
    pub(crate) is_packed: bool,
    /// Instead of `body`, for responses that go on.
    pub(crate) stream: Option<Body>,
}

impl Answer {
    /// A JSON response with the route's status.
    pub(crate) fn json<T: Serialize>(route: &Spec, body: &T) -> Result<Self, Problem> {
        let mut bytes = Vec::with_capacity(1024);
        serde_json::to_writer(&mut bytes, body).map_err(|_| Problem::new(Code::Internal))?;
        let body = if matches!(route.success, Success::Empty) { Vec::new() } else { bytes };
        Ok(Self::media(route, "application/json", body.into()))
    }

    /// Any other response with the route's status.
    pub(crate) fn media(route: &Spec, media: &'static str, body: Bytes) -> Self {
        Self {
            status: StatusCode::from_u16(route.status).unwrap_or(StatusCode::OK),
            media,
            body,
            location: None,
            version: None,
            revision: None,
            replayed: false,
            is_cacheable: route.is_cacheable,
            is_packed: false,
            stream: None,
        }
    }

    /// The same for a body that gzip has compressed.
    pub(crate) fn packed(route: &Spec, media: &'static str, gzip: &'static [u8]) -> Self {
        Self { is_packed: true, ..Self::media(route, media, Bytes::from_static(gzip)) }
    }

    /// The `ETag`. Stock moves without a new version, so the tag of what shows it is weak, and has a
    /// hash of the body behind the version.
    pub(crate) fn tag(&self) -> Option<String> {
        match (self.version, self.is_cacheable) {
            (Some(version), false) => Some(format!("\"{version}\"")),
            (version, true) => {
                let version = version.map(|version| format!("{version}-")).unwrap_or_default();
                Some(format!("W/\"{version}{:016x}\"", xxh3_64(&self.body)))
            }
            (None, false) => None,
        }
    }

    /// A response that goes on: server-sent events, or a file.
    pub(crate) fn stream(route: &Spec, media: &'static str, stream: Body) -> Self {
        Self { stream: Some(stream), ..Self::media(route, media, Bytes::new()) }
    }

    /// The revision of the write, or the one the read was served at.
    #[must_use]
    pub(crate) fn at(mut self, revision: Revision) -> Self {
        self.revision = Some(revision);
        self
    }

    /// The `Location` of the object.
    #[must_use]
    pub(crate) fn located(mut self, location: String) -> Self {
        self.location = Some(location);
        self
    }

    /// The version of the object, for `ETag`.
    #[must_use]
    pub(crate) fn tagged(mut self, version: u64) -> Self {
        self.version = Some(version);
        self
    }
}
