//! The mailer can send to every e-mail address that the API accepts.

use firstcome_secrets::email::EmailAddress;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use proptest::{prop_assert, prop_assert_eq};

use super::{EFFECT, MailOptions, Mailer, letter};

#[test]
fn every_address_that_passes_validation_can_be_used_as_a_mail_recipient() {
    let folder = tempfile::tempdir().unwrap();
    let mailer = Mailer::new(&MailOptions::default(), folder.path()).unwrap();
    let typed = "(mailto:| )?([a-zA-Z.]|[!-~]|\\PC){1,8}[@\u{ff20}]\
                 ([a-z0-9]{1,3}|[.-]|[\u{c0}-\u{ff}\u{ac00}-\u{ac10}\u{3002}]){1,6}";
    let accepted = std::cell::Cell::new(0);
    let config = Config { cases: 2_000, rng_seed: RngSeed::Fixed(1), ..Config::default() };
    let run = TestRunner::new(config).run(&typed, |typed| {
        let Ok(address) = EmailAddress::parse(&typed) else { return Ok(()) };
        accepted.set(accepted.get() + 1);
        let mut email = letter();
        address.as_str().clone_into(&mut email.recipient);
        let message = mailer.route().message(EFFECT, &email);
        prop_assert!(message.is_ok(), "{:?}", address.as_str());
        let message = message.unwrap();
        let to: Vec<_> = message.envelope().to().iter().map(ToString::to_string).collect();
        prop_assert_eq!(to, [address.as_str()]);
        Ok(())
    });
    run.unwrap();
    assert!(accepted.get() > 200, "{} addresses were accepted", accepted.get());
}
