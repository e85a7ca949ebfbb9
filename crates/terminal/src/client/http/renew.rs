//! Renews a login session whose access token has expired.
//!
//! Several processes may do this at once. That is safe, because a node returns the same new refresh
//! token to every request that presents the old one, just as it does for a retry after a lost response.
//! A process that starts renewing later finds the new token in the session file.

use firstcome_api_types::auth::RefreshRequest;
use firstcome_api_types::op;

use super::Client;
use crate::exit::SessionEnded;
use crate::session::{Session, StoredSession};

impl Client {
    /// Renews the session's access token with its refresh token, and saves both. If another process
    /// has already renewed it, uses that token.
    pub(super) async fn renew(&self, stored: &mut StoredSession) -> anyhow::Result<()> {
        let mine = &stored.session;
        let now = stored.file.load(&stored.url)?;
        let by_another =
            now.filter(|now| now.id == mine.id && now.access_token != mine.access_token);
        if let Some(session) = by_another {
            stored.session = session;
            return Ok(());
        }
        let space = stored.file.reserve()?;
        let body = RefreshRequest { refresh_token: mine.refresh_token.clone() };
        let request = super::keyed(op::refresh_session(&body));
        let response = self.send_as(&request, None, Some(stored)).await?;
        if response.status.is_success() {
            let next =
                Session::of(&mine.email, &mine.other_urls, mine.tls.clone(), response.parse()?);
            stored.file.renew(space, &stored.url, &mine.refresh_token, next.clone())?;
            stored.session = next;
            return Ok(());
        }
        let refusal = response.refusal();
        if matches!(response.status.as_u16(), 401 | 403) {
            let email = mine.email.clone();
            let url = self.base().to_owned();
            return Err(SessionEnded { email, url, why: refusal.message }.into());
        }
        Err(refusal.into())
    }
}
