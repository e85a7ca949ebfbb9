//! Languages, and the feature levels that they need.

use firstcome_domain::command::{AdminBootstrap, UserSignUp};
use firstcome_domain::kernel::version::Level;
use firstcome_domain::user::Account;
use firstcome_domain::value::Language;
use firstcome_domain::value::{EmailIndex, Sealed};
use firstcome_domain::{Action, Refusal, UserId, unavailable};

#[test]
fn a_well_formed_language_tag_is_preserved_and_a_malformed_one_is_rejected() {
    for tag in ["en", "ko", "fr", "es-419", "abcdefgh-1234567"] {
        assert_eq!(Language::from_tag(tag).unwrap().tag(), tag);
    }
    for tag in ["", "fr\0", "f r", "\"><", "\u{e9}", "abcdefgh-12345678"] {
        assert_eq!(Language::from_tag(tag), None, "{tag:?}");
    }
}

#[test]
fn sign_up_in_a_language_other_than_english_or_korean_requires_feature_level_2() {
    for (tag, is_new) in [("en", false), ("ko", false), ("fr", true)] {
        let id = UserId::new(1);
        let sealed = || Sealed(vec![1; 66]);
        let account = || Account {
            email_index: EmailIndex([1; 32]),
            email_key: 1,
            email: sealed(),
            profile: sealed(),
            password: sealed(),
            password_version: 1,
            language: Language::from_tag(tag).unwrap(),
        };
        let data_key = sealed();
        let proof = [0; 32];
        let sign_up = UserSignUp {
            terms_version: None,
            id,
            data_key,
            account: account(),
            proof,
            address: None,
            mailbox: None,
        };
        let bootstrap =
            AdminBootstrap { id, data_key: sealed(), account: account(), mailbox: None };
        for action in [Action::UserSignUp(sign_up), Action::AdminBootstrap(bootstrap)] {
            let refusal = is_new.then_some(Refusal::FeatureUnavailable { level: 2 });
            assert_eq!(unavailable(&action, Level::FIRST), refusal, "{tag}");
            assert_eq!(unavailable(&action, Level::SECOND), None, "{tag}");
        }
    }
}
