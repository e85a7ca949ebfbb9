//! Commands about accounts, addresses, wishlists and waitlists.

use firstcome_domain::command::{
    Action, Actor, AddressAdd, AddressRemove, AddressUpdate, Command, EmailCodeConfirm,
    EmailCodeRequest, ShipTo, UserSignUp, WaitlistJoin, WaitlistLeave, WishlistClear,
    WishlistOrder, WishlistRemove, WishlistSet,
};
use firstcome_domain::email_code::CodePurpose;
use firstcome_domain::id::{AddressId, EffectId, UserId, WaitlistEntryId};
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::outcome::Outcome;
use firstcome_domain::user::Account;
use firstcome_domain::value::{CountryCode, EmailIndex, Language, Sealed};
use firstcome_domain::view::View as _;
use firstcome_domain::waitlist::WaitlistEntry;
use goldenscript::ArgumentConsumer;

use super::args::{Fail, name, number, won};
use super::{Parsed, Script, Store, padded};

impl<S: Store> Script<S> {
    pub(super) fn about_customers(
        &mut self,
        verb: &str,
        args: &mut ArgumentConsumer<'_>,
    ) -> Parsed {
        Ok(Some(match verb {
            "save_address" | "change_address" | "remove_address" => {
                self.address_change(verb, args)?
            }
            "wish" | "unwish" | "clear_wishes" | "order_wishes" => self.wishlist(verb, args)?,
            "join" => {
                let id = WaitlistEntryId::new(self.bits(name(args)?));
                let target = self.pool(name(args)?);
                let quantity = name(args)?.parse()?;
                let address = self.ship_to(args);
                let salt = [id.get().to_le_bytes()[0]; 32];
                Action::WaitlistJoin(WaitlistJoin {
                    id,
                    target,
                    quantity,
                    address,
                    pass: Pass::default(),
                    // Only draws need the salt, and the scripts of levels 1 and 2 have no draws.
                    salt: (self.store.view().level() > Level::SECOND).then_some(salt),
                })
            }
            "leave" => {
                let id = WaitlistEntryId::new(self.bits(name(args)?));
                Action::WaitlistLeave(WaitlistLeave { id })
            }
            _ => return Ok(None),
        }))
    }

    /// Parses the shipping address. `address=` is `none`, `later` or the name of a saved address.
    /// Without it, `to=` is the text of an address sent with the command.
    pub(super) fn ship_to(&mut self, args: &mut ArgumentConsumer<'_>) -> Option<ShipTo> {
        match args.take_key("address") {
            Some("none") => None,
            Some("later") => Some(ShipTo::Later),
            Some(saved) => Some(ShipTo::Saved(AddressId::new(self.bits(saved)))),
            None => {
                let text = args.take_key("to").unwrap_or("sealed address");
                let country = args.take_key("country").and_then(CountryCode::new);
                Some(ShipTo::sent(Sealed(text.into()), country))
            }
        }
    }

    /// Gives customers an account, so that they get mails.
    pub(super) fn sign_up(&mut self, args: &mut ArgumentConsumer<'_>) -> Result<(), Fail> {
        while let Some(name) = args.next_pos() {
            let bits = self.bits(name);
            let mac = padded(name);
            let sealed = || Sealed(name.into());
            let email = EmailIndex(mac);
            let proof = mac;
            let purpose = CodePurpose::SignUp;
            let effect = EffectId::new(bits);
            let account = Account {
                email_index: email,
                email_key: 1,
                email: sealed(),
                profile: sealed(),
                password: sealed(),
                password_version: 1,
                language: Language::English,
            };
            let id = UserId::new(bits);
            let data_key = sealed();
            let letter = sealed();
            for action in [
                Action::EmailCodeRequest(EmailCodeRequest { purpose, email, mac, effect, letter }),
                Action::EmailCodeConfirm(EmailCodeConfirm { email, mac, proof }),
                Action::UserSignUp(UserSignUp {
                    terms_version: None,
                    id,
                    data_key,
                    account,
                    proof,
                    address: None,
                    mailbox: None,
                }),
            ] {
                let command = Command::new(Actor::Anyone, action);
                if let Outcome::Refused(refusal) = self.store.step(&command, self.now).outcome {
                    return Err(format!("{name}: {refusal:?}").into());
                }
            }
        }
        Ok(())
    }

    /// `promoted e1=o1` names the order that a waitlist entry became.
    pub(super) fn name_promoted(&mut self, args: &mut ArgumentConsumer<'_>) -> Result<(), Fail> {
        while let Some((entry, name)) = args.next_key() {
            let id = WaitlistEntryId::new(self.bits(entry));
            let order = self.store.view().get::<WaitlistEntry>(id).and_then(|entry| entry.order);
            self.ids.insert(name.into(), order.ok_or("not promoted")?.get());
        }
        Ok(())
    }

    fn address_change(
        &mut self,
        verb: &str,
        args: &mut ArgumentConsumer<'_>,
    ) -> Result<Action, Fail> {
        let id = AddressId::new(self.bits(name(args)?));
        let version: Option<u64> = number(args, "version")?;
        if verb == "remove_address" {
            return Ok(Action::AddressRemove(AddressRemove { id, if_version: version }));
        }
        let body = Sealed(name(args)?.as_bytes().to_vec());
        if verb == "save_address" {
            return Ok(Action::AddressAdd(AddressAdd { id, body, country: None }));
        }
        let make_default = number(args, "default")? == Some(1);
        let if_version = version.unwrap_or(1);
        Ok(Action::AddressUpdate(AddressUpdate {
            id,
            if_version,
            body,
            make_default,
            country: None,
        }))
    }

    fn wishlist(&mut self, verb: &str, args: &mut ArgumentConsumer<'_>) -> Result<Action, Fail> {
        Ok(match verb {
            "wish" => {
                let target = self.pool(name(args)?);
                let quantity = name(args)?.parse()?;
                Action::WishlistSet(WishlistSet { target, quantity })
            }
            "unwish" => Action::WishlistRemove(WishlistRemove { target: self.pool(name(args)?) }),
            "clear_wishes" => Action::WishlistClear(WishlistClear),
            _ => Action::WishlistOrder(WishlistOrder {
                id: self.order(name(args)?),
                address: self.ship_to(args),
                expected_total: number(args, "total")?.map(won),
                pass: Pass::default(),
            }),
        })
    }
}
