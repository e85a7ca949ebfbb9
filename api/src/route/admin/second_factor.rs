//! Admins: resetting the second factor of someone who has lost it.

use firstcome_api_types::op;
use firstcome_api_types::second_factor::SecondFactorResetRequest;
use firstcome_domain::command::SecondFactorReset;
use firstcome_domain::user::by_email;
use firstcome_domain::user::row::ActiveAdmins;
use firstcome_domain::{Action, UserId, View as _};

use crate::openapi::spec::MasterKey;
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::response::user::staff_user_body;
use crate::route::account::credentials::lookup_email;
use crate::route::table::routes;

routes! {
    with { tag: "staff: users", permission: UsersManage, budget: Admin }

    /// Removes another user's second factor, and ends their sessions. In production, a token from
    /// `firstcome token` may do this only if that user is the shop's sole admin.
    reset_second_factor { master_key: MasterKey::Accepted, status: 200, codes: &[NotFound] } => reset;
}

async fn reset(call: Call) -> Result<ApiResponse, Problem> {
    let body = call.json()?;
    let caller = call.caller()?;
    let user = named(&call, body).await?;
    let denied = |detail| Err(Problem::new(Code::PermissionDenied).detail(detail));
    if user == Some(caller.id) {
        return denied("Your own second factor is removed with your password and a code.");
    }
    if call.app.options.production && caller.session.is_none() {
        let first = UserId::new(0);
        let last = UserId::new(u128::MAX);
        let admins = call.read_current(|rows| rows.scan::<ActiveAdmins>(first, last, 2)).await?;
        if user.is_none_or(|user| admins.value != [user]) {
            return denied(
                "In production, the master key resets only the second factor of the only admin. \
                 Ask an admin to do it.",
            );
        }
    }
    let user = user.ok_or_else(|| Problem::new(Code::NotFound).detail("There is no such account."));
    let reply = call.propose(Action::SecondFactorReset(SecondFactorReset { user: user? })).await?;
    let user = call.decided_user(&reply).await?;
    call.wrote(&staff_user_body(&call.app.keys, &user)?, &reply)
}

/// Returns the user that the request names by id or e-mail address, or `None` if the address has no
/// account.
async fn named(call: &Call, body: SecondFactorResetRequest) -> Result<Option<UserId>, Problem> {
    match (body.user_id, body.email) {
        (Some(id), None) => {
            let invalid = |_| Problem::field("/user_id", "invalid", "must be the id of a user");
            id.parse().map(Some).map_err(invalid)
        }
        (None, Some(email)) => {
            let (_, email) = lookup_email(call, &email).await?;
            Ok(call.read_current(|rows| by_email(rows, email)).await?.value)
        }
        _ => Err(Problem::field("/user_id", "invalid", "send either user_id or email")),
    }
}
