//! Performs a draw. That takes a single log entry, however many buyers have entered.

use std::sync::Arc;

use sha2::{Digest as _, Sha256};

use super::command::DrawThrow;
use super::list;
use super::plan::{BEACON_BYTES_MAX, Randomness};
use super::row::Draw;
use super::tree::Hash;
use crate::draft::Draft;
use crate::field;
use crate::journal::event::SaleEvent;
use crate::kernel::actor::Actor;
use crate::kernel::version::Level;
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};
use crate::sale::row::Sale;
use crate::sale::store::publish;
use crate::sale::variant::require_whole;

impl Rule for DrawThrow {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::Node
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Sale(self.sale)]
    }

    /// Stores the randomness in each draw of a sale that has opened. A draw that already has its
    /// randomness is left unchanged: it is never drawn twice.
    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let sale = draft.get::<Sale>(self.sale).ok_or(Refusal::NotFound(Kind::Sale))?;
        require_whole(&sale)?;
        if !sale.has_begun(draft.now()) {
            return Err(Refusal::SaleNotOpen { opens_at: sale.opens_at });
        }
        let randomness = Some(self.randomness(&sale)?);
        let mut is_new = false;
        for id in sale.sales_with_stock() {
            let Some(line) = draft.get::<Sale>(id) else { continue };
            // `follow` freezes the list of entrants once a sale has opened. The sale's opening timer normally
            // calls it, but each product variant has its own timer, and some may still be waiting to run.
            list::follow(draft, &line);
            if let Some(draw) = draft.get::<Draw>(id).filter(|draw| draw.randomness.is_none()) {
                let beacon_signature = self.round.map(|_| self.proof.clone());
                draft.put(Draw { randomness, beacon_signature, ..Arc::unwrap_or_clone(draw) });
                is_new = true;
            }
        }
        if is_new {
            publish(draft, &sale, SaleEvent::Drawn);
        }
        Ok(Done::Accepted)
    }
}

impl DrawThrow {
    /// Returns the draw's randomness: the hash of the beacon's signature, or the revealed local
    /// secret. Refuses if the round or the secret does not match what the sale announced. The
    /// signature is not verified here.
    fn randomness(&self, sale: &Sale) -> Result<Hash, Refusal> {
        let plan = sale.extra.admission.draw.as_ref();
        let plan = plan.ok_or_else(|| field::invalid("/sale", "invalid"))?;
        field::require(self.round == plan.round_for(sale.opens_at), "/round", "invalid")?;
        field::require(self.proof.len() <= BEACON_BYTES_MAX, "/proof", "too_long")?;
        let hash: Hash = Sha256::digest(&self.proof).into();
        match plan.randomness {
            Randomness::Beacon(_) => Ok(hash),
            Randomness::Local { commitment } => {
                let secret =
                    if hash == commitment { self.proof.as_slice().try_into().ok() } else { None };
                secret.ok_or_else(|| field::invalid("/proof", "invalid"))
            }
        }
    }
}
