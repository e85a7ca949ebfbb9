//! Builds the response of a handler: one object, or a page of a list.

use std::sync::Arc;

use bytes::Bytes;
use firstcome_api_types::operation::JSON;
use firstcome_domain::Revision;
use firstcome_http::TypedBody;
use firstcome_raft::Reply;
use firstcome_storage::query::Direction;
use serde::Serialize;

use super::Call;
use crate::problem::Problem;
use crate::request::paging::{ListName, Position};
use crate::response::success::ApiResponse;

/// The page that a request asks for.
pub(crate) struct PageRequest<P> {
    pub(crate) list: ListName,
    /// `Descending` unless the route is sortable and the request asks for `asc`.
    pub(crate) direction: Direction,
    /// The last row of the previous page.
    pub(crate) after: Option<P>,
    /// Maximum number of rows.
    pub(crate) limit: usize,
}

#[derive(Serialize)]
struct ListBody<'a, T> {
    object: &'static str,
    data: &'a [T],
    next_cursor: Option<String>,
}

impl Call {
    /// Parses the direction, limit and cursor of a list request. The cursor must have been issued
    /// for the same list and the same values of the query parameters in `filters`.
    pub(crate) fn page_of<P: Position>(
        &self,
        list: ListName,
        filters: &[&str],
    ) -> Result<PageRequest<P>, Problem> {
        let direction = self.query.direction()?;
        let limit = self.query.limit()?;
        let list = list.filters(&self.query, filters).direction(direction);
        let after = list.after(&self.app.keys, self.query.get("cursor"))?;
        Ok(PageRequest { list, direction, after, limit })
    }

    /// Builds the JSON response for one page of a list, with a signed cursor if there is a `next`
    /// position.
    pub(crate) fn page<T: Serialize>(
        &self,
        list: &ListName,
        items: &[T],
        next: Option<&impl Position>,
        revision: Revision,
    ) -> Result<ApiResponse, Problem> {
        let next_cursor = next.and_then(|key| list.cursor(&self.app.keys, key));
        let page = ListBody { object: "list", data: items, next_cursor };
        ApiResponse::json(self.route, &page).map(|answer| answer.at(revision))
    }

    /// Builds the JSON response for a page of the in-memory list `all`. Without a `limit` in the request,
    /// the page has all remaining items.
    pub(crate) fn short_list(
        &self,
        all: &[impl Serialize],
        revision: u64,
    ) -> Result<ApiResponse, Problem> {
        let page: PageRequest<u64> = self.page_of(ListName::new(self.route.operation.name), &[])?;
        let limit = if self.query.get("limit").is_some() { page.limit } else { all.len() };
        let mut rest = (0_u64..).zip(all).skip_while(|(at, _)| Some(*at) <= page.after);
        let (places, items): (Vec<_>, Vec<_>) = rest.by_ref().take(limit).unzip();
        let next = rest.next().and(places.last());
        self.page(&page.list, &items, next, Revision::new(revision))
    }

    /// Builds the JSON response for one object that was read at `revision`.
    pub(crate) fn shown<T: Serialize>(
        &self,
        body: &T,
        revision: Revision,
    ) -> Result<ApiResponse, Problem> {
        Ok(ApiResponse::json(self.route, body)?.at(revision))
    }

    /// Builds the JSON response to a write from `body`, with the revision and replay flag of
    /// `reply`. `body` must depend only on the write's outcome, so that a retry gets the same
    /// bytes.
    pub(crate) fn wrote<T: Serialize>(
        &self,
        body: &T,
        reply: &Reply,
    ) -> Result<ApiResponse, Problem> {
        Ok(ApiResponse::json(self.route, body)?.decided(reply))
    }

    /// Builds a response that carries `body` as a Rust value if an in-process caller accepts that,
    /// or else as JSON. `T` must be the type that the operation declares.
    pub(crate) fn typed<T: Serialize + Send + Sync + 'static>(
        &self,
        body: T,
    ) -> Result<ApiResponse, Problem> {
        if !self.accepts_typed {
            return ApiResponse::json(self.route, &body);
        }
        let typed = Some(TypedBody(Arc::new(body)));
        Ok(ApiResponse { typed, ..ApiResponse::media(self.route, JSON, Bytes::new()) })
    }
}
