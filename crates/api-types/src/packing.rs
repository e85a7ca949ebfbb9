//! Orders that are being packed, and their buyers' requests to cancel them.

use firstcome_domain::order::statement::CancellationRequest;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::rfc3339;
use crate::withdrawal::DecisionBody;

/// A buyer's request to cancel an order that is being packed.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = CancellationRequest)]
pub struct CancellationRequestBody {
    pub requested_at: String,
    /// The staff's answer to the cancellation request; `null` until they have decided. Canceling the
    /// order grants the request, and shipping the order rejects the request without a reason.
    pub decision: Option<DecisionBody>,
}

impl CancellationRequestBody {
    /// Converts a buyer's cancellation request to its API object.
    pub fn of(request: &CancellationRequest) -> Self {
        let decision = request.verdict.as_ref().map(DecisionBody::of);
        Self { requested_at: rfc3339::format(request.at), decision }
    }
}

/// A staff rejection of a buyer's request to cancel an order.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CancellationRejection {
    /// The reason, which is shown and mailed to the customer. It is stored with the order, so do not
    /// include personal data.
    #[schema(min_length = 1, max_length = 200, example = "The parcel has already left.")]
    pub reason: String,
}
