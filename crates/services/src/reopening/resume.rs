//! Resumes the sales that a restore has paused, and puts back on sale the products that it took off
//! sale.

use firstcome_domain::command::{ProductSetStatus, SaleResume};
use firstcome_domain::product::Product;
use firstcome_domain::{Action, Actor, Command, Outcome, View as _};
use firstcome_raft::Failure;

use super::{Choices, Findings, Prepared, Reopener};

impl Reopener<'_> {
    /// Puts back on sale the products that the restore took off sale, and resumes the sales that it
    /// paused. Nothing is sold until the whole shop is reopened.
    pub(super) async fn resume(
        &self,
        found: &Findings,
        choices: &Choices,
        actor: Actor,
        done: &mut Prepared,
    ) -> Result<(), Failure> {
        let node = self.node;
        for id in found.products.iter().map(|it| it.id) {
            // Read each product's current version, because putting a parent product back on sale changes
            // the versions of its variants.
            node.linearize().await?;
            let if_version =
                node.read(|rows| rows.get::<Product>(id))?.map_or(0, |it| it.row.version);
            let offer = ProductSetStatus { id, if_version, discontinued: false };
            match node.propose(Command::new(actor, Action::ProductSetStatus(offer))).await?.outcome
            {
                Outcome::Done(_) => done.offered.push(id),
                Outcome::Refused(why) => {
                    done.warnings.push(format!("{id} stays withdrawn ({})", why.code()));
                }
            }
        }
        for id in found.sales.iter().map(|it| it.id) {
            if found.draws.iter().any(|it| it.sale.id == id) && !choices.draws.contains(&id) {
                done.held.push(id);
                continue;
            }
            let resume = Action::SaleResume(SaleResume { id, if_version: None });
            match node.propose(Command::new(actor, resume)).await?.outcome {
                Outcome::Done(_) => done.resumed.push(id),
                Outcome::Refused(why) => {
                    done.warnings.push(format!("{id} stays paused ({})", why.code()));
                }
            }
        }
        Ok(())
    }
}
