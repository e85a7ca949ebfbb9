//! The cache of signed-in buyers matches the stored rows, for every reader.

use firstcome_domain::address::Address;
use firstcome_domain::command::{
    AddressAdd, AddressRemove, AddressUpdate, SessionClose, SessionIssue, UserErase, UserManage,
};
use firstcome_domain::session::Session;
use firstcome_domain::user::User;
use firstcome_domain::value::Sealed;
use firstcome_domain::{AddressId, SessionId};

use super::*;

const KIM: UserId = UserId::new(5);
const SESSION: SessionId = SessionId::new(1);

/// Whether the session is there, whether the user may act, and the default address.
fn seen(view: &ReadView) -> (bool, bool, Option<AddressId>) {
    let saved = [1, 2].map(|id| view.get::<Address>((KIM, AddressId::new(id))));
    let default = view.default_address(KIM);
    assert_eq!(saved.into_iter().flatten().find(|it| it.is_default), default);
    let is_active = view.get::<User>(KIM).is_none_or(|user| user.is_active());
    (view.get::<Session>(SESSION).is_some(), is_active, default.map(|it| it.id))
}

#[test]
fn the_cached_rows_of_a_buyer_stay_current_after_each_account_change() {
    let dir = directory();
    let log = Log::open_inline(&dir, LogOptions::default()).unwrap();
    let state = State::open_inline(&dir, OPTIONS, log).unwrap();
    let admin = Actor::User { id: UserId::new(1), role: Role::Admin };
    let kim = Actor::User { id: KIM, role: Role::Customer };
    let [home, work] = [1, 2].map(AddressId::new);
    let body = || Sealed(vec![1; 60]);
    let add = |id| Action::AddressAdd(AddressAdd { id, body: body(), country: None });
    let issue = SessionIssue { id: SESSION, user: KIM, life_ms: 60_000 };
    let prefer =
        AddressUpdate { id: work, if_version: 1, body: body(), country: None, make_default: true };
    let remove = AddressRemove { id: work, if_version: None };
    let close = SessionClose { id: SESSION, user: KIM };
    let block = UserManage { id: KIM, if_version: 0, role: None, blocked: Some(true) };
    let steps = [
        (kim, add(home), (false, true, Some(home))),
        (admin, Action::SessionIssue(issue), (true, true, Some(home))),
        (kim, add(work), (true, true, Some(home))),
        (kim, Action::AddressUpdate(prefer), (true, true, Some(work))),
        (kim, Action::AddressRemove(remove), (true, true, Some(home))),
        (kim, Action::SessionClose(close), (false, true, Some(home))),
        (admin, Action::UserManage(block), (false, false, Some(home))),
        (
            admin,
            Action::UserErase(UserErase { id: KIM, if_version: Some(1) }),
            (false, false, None),
        ),
    ];
    let mut views = Vec::new();
    for (revision, (actor, action, expected)) in (1..).zip(steps) {
        let command = Some(Command::new(actor, action));
        let decided = state.apply(&[Committed { command, ..product(revision) }], Bytes::new());
        let outcome = decided.unwrap()[0].outcome().unwrap();
        let view = state.view().unwrap();
        let cache = view.rows().cache;
        assert_eq!(
            cache.get(Session::TABLE, &Key::of(&SESSION)).is_some(),
            expected.0,
            "{outcome:?}"
        );
        assert_eq!(cache.get(User::TABLE, &Key::of(&KIM)).is_some(), revision > 1);
        assert_eq!(cache.buyers.default_address(KIM).is_some(), revision > 1);
        views.push((view, expected));
        for (view, expected) in &views {
            assert_eq!(seen(view), *expected, "after {outcome:?}");
        }
    }
}
