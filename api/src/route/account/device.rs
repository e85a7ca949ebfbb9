//! Issues and verifies device tokens, which mark a device on which a user has signed in before.

use firstcome_domain::throttle::Device;
use firstcome_domain::value::EmailIndex;
use firstcome_secrets::account;
use firstcome_secrets::email::EmailAddress;
use firstcome_secrets::token::device;

use crate::pipeline::call::Call;
use crate::problem::Problem;

/// Returns whether the device is known: whether `token` was issued for an earlier sign-in with this
/// e-mail address.
pub(super) fn read(
    call: &Call,
    (address, email): (&EmailAddress, EmailIndex),
    token: Option<&str>,
) -> Result<Device, Problem> {
    if token.is_none() {
        return Ok(Device::Unknown);
    }
    Ok(device::read(&call.ring()?.own, (email, resets(call, address)?), token))
}

/// Issues the token that marks a device as known after a sign-in with this e-mail address.
pub(super) fn token(
    call: &Call,
    (address, email): (&EmailAddress, EmailIndex),
) -> Result<String, Problem> {
    Ok(device::token(&call.ring()?.own, (email, resets(call, address)?)))
}

fn resets(call: &Call, address: &EmailAddress) -> Result<u32, Problem> {
    let ring = call.ring()?;
    let user = call.app.node.read(|rows| account::find(rows, &ring.own, address))?;
    Ok(user.map_or(0, |user| user.extra.password_resets))
}
