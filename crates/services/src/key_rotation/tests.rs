use std::net::TcpListener;

use firstcome_domain::command::{
    EmailCodeConfirm, EmailCodeRequest, MasterVersionActivate, UserSignUp,
};
use firstcome_domain::email_code::CodePurpose;
use firstcome_domain::value::{Language, Sealed};
use firstcome_domain::{Actor, Command, EffectId, Role};
use firstcome_raft::{Options, Peer};
use firstcome_secrets::account;
use firstcome_secrets::account::Profile;
use firstcome_secrets::email::EmailAddress;
use firstcome_secrets::keyring::wrap_again;
use firstcome_secrets::keys::MasterKey;
use tokio::runtime::Runtime;

use super::*;
use crate::application::Shop;

const ONE: &str = "1:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";
const TWO: &str = "2:AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE=";
/// Enough accounts for four batches, so that the leader can be stopped between two of them.
const ACCOUNTS: u8 = 250;
const DEADLINE: Duration = Duration::from_mins(1);

fn keys_of(lines: &[&str]) -> Keys {
    Keys::new(&MasterKey::parse(&lines.join("\n")).unwrap()).unwrap()
}

fn free_address() -> String {
    TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string()
}

/// Three nodes, each on a runtime of its own, so that one can be stopped like a killed process.
fn start(own: &Runtime, folder: &std::path::Path) -> Vec<(Runtime, Node)> {
    let peer = |name: &str| Peer { name: name.into(), api: free_address(), peer: free_address() };
    let peers: Vec<Peer> = ["n1", "n2", "n3"].map(peer).to_vec();
    let starting = peers.iter().map(|me| {
        let mut options = Options::new(&me.name, folder.join(&me.name));
        options.peer_listen = Some(me.peer.parse().unwrap());
        options.peer_keys = MasterKey::parse(ONE).unwrap().peer_keys();
        options.api.clone_from(&me.api);
        options.peer.clone_from(&me.peer);
        options.peers.clone_from(&peers);
        options.bootstrap = true;
        let runtime = Runtime::new().unwrap();
        let node = runtime.spawn(Node::start(options, Shop));
        (runtime, node)
    });
    let starting: Vec<_> = starting.collect();
    let mut members = Vec::new();
    for (runtime, node) in starting {
        members.push((runtime, own.block_on(node).unwrap().unwrap()));
    }
    members
}

async fn done(node: &Node, actor: Actor, action: Action) {
    let command = Command::new(actor, action);
    let reply = node.propose(command).await.unwrap();
    assert!(matches!(reply.outcome, Outcome::Done(_)), "{:?}", reply.outcome);
}

/// Signs up a customer through the usual commands, but with a ready-made password hash.
async fn sign_up(node: &Node, keys: &Keys, number: u8) {
    let email = EmailAddress::stored(format!("{number}@example.com"));
    let (_, index) = email_indexes(&keys.ring().unwrap().own, &email).next().unwrap();
    let effect = EffectId::new(u128::from(number) + 1);
    let purpose = CodePurpose::SignUp;
    let letter = Sealed(vec![1]);
    let ask = EmailCodeRequest { purpose, email: index, mac: [1; 32], effect, letter };
    done(node, Actor::Anyone, Action::EmailCodeRequest(ask)).await;
    let ask = EmailCodeConfirm { email: index, mac: [1; 32], proof: [2; 32] };
    done(node, Actor::Anyone, Action::EmailCodeConfirm(ask)).await;
    let id = UserId::new(u128::from(number) + 1);
    let profile = Profile { name: "Kim".to_owned(), phone: "01012345678".to_owned() };
    let key = DataKey::draw(keys, id).unwrap();
    let account = account::seal(keys, &key, (&email, index), &profile, "hash", Language::English);
    let account = account.unwrap();
    let data_key = key.wrapped;
    let ask = UserSignUp {
        terms_version: None,
        id,
        data_key,
        account,
        proof: [2; 32],
        address: None,
        mailbox: None,
    };
    done(node, Actor::Anyone, Action::UserSignUp(ask)).await;
}

/// Accounts that depend on a version of the master key.
fn wrapped_by(node: &Node, version: u32) -> usize {
    let first = (version, UserId::new(0));
    let last = (version, UserId::new(u128::MAX));
    node.read(|rows| rows.scan::<UsersByMaster>(first, last, 1_000).len()).unwrap()
}

fn until(what: &str, is_so: impl Fn() -> bool) {
    let end = std::time::Instant::now() + DEADLINE;
    while !is_so() {
        assert!(std::time::Instant::now() < end, "not in time: {what}");
        std::thread::sleep(Duration::from_millis(5));
    }
}

#[test]
fn re_encryption_with_a_new_master_key_resumes_after_the_leader_is_killed() {
    let own = Runtime::new().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let mut members = start(&own, folder.path());
    let both = keys_of(&[ONE, TWO]);
    let leads = |members: &[(Runtime, Node)]| members.iter().position(|(_, node)| node.is_leader());
    until("there is a leader", || leads(&members).is_some());
    let node = members[leads(&members).unwrap()].1.clone();
    let keyring = KeyLoader::new(node.clone(), &both);
    own.block_on(async {
        keyring.ensure().await.unwrap();
        let keys = keyring.keys();
        let people = (0..ACCOUNTS).map(|number| sign_up(&node, &keys, number));
        futures_util::future::join_all(people).await;
        let row = node.read(|rows| rows.get::<keyring::Keyring>(())).unwrap().unwrap();
        let wrapped = wrap_again(&keys, &row, 2).unwrap();
        let activate = MasterVersionActivate { number: 2, members: Vec::new(), keys: wrapped };
        let admin = Actor::User { id: UserId::new(1 << 70), role: Role::Admin };
        done(&node, admin, Action::MasterVersionActivate(activate)).await;
    });
    assert_eq!(wrapped_by(&node, 1), usize::from(ACCOUNTS));

    for (runtime, node) in &members {
        let upkeep = KeyRotation::new(node.clone(), &both);
        runtime.spawn(crate::leader_job::run(node.clone(), upkeep));
    }
    until("some accounts have moved", || wrapped_by(&node, 1) < usize::from(ACCOUNTS));
    let (killed, _) = members.remove(leads(&members).expect("a leader"));
    killed.shutdown_background();
    assert!(wrapped_by(&node, 1) > 0, "it was stopped in the middle");
    let rest = members.iter().map(|(_, node)| node);
    for node in rest.clone() {
        // Wait until every account is under the new version. Waiting for none under the old version
        // would not do, since that is also true of a lagging follower.
        until("the next leader has moved the others", || {
            wrapped_by(node, 2) == usize::from(ACCOUNTS)
        });
        assert_eq!(wrapped_by(node, 1), 0);
    }

    // A key file without master key version 1 can now decrypt every account.
    let node = rest.clone().next().unwrap();
    let later = KeyLoader::new(node.clone(), &keys_of(&[TWO]));
    assert!(later.follow().unwrap());
    for number in 0..ACCOUNTS {
        let user = node.read(|rows| rows.get::<User>(UserId::new(u128::from(number) + 1)));
        let user = user.unwrap().expect("an account");
        let opened = UnlockedAccount::of(&later.keys(), &user).unwrap().expect("an account");
        assert_eq!(opened.email().unwrap().as_str(), format!("{number}@example.com"));
    }
    for (runtime, node) in members {
        own.block_on(node.shutdown());
        runtime.shutdown_background();
    }
}
