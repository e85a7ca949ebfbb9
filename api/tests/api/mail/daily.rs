//! The daily mail to admins.

use firstcome_domain::command::DigestSend;
use firstcome_domain::digest::{Digest, Waiting};
use firstcome_domain::{Action, Actor, Command};

use crate::scenario::*;

#[tokio::test]
async fn admins_get_a_daily_mail_of_pending_work_unless_it_is_turned_off() {
    let shop = Shop::start().await;
    crate::accounts::admin(&shop.site).await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    ann.buy(&[line_of(&lamp, 1)]).await;
    advance(&shop.site, DAY).await;
    let mail = shop
        .site
        .mailed(|mail| mail.contains("Subject: Today at").then(|| Mail::parse(mail)))
        .await;
    mail.says(&["Orders to ship: 1"]).lacks(&["Withdrawals", "Kim"]);
    assert!(ann.mails().await.iter().all(|mail| !mail.0.contains("Today at")));

    // No daily mail is sent in these three cases: one was already sent that morning, there is no
    // work to report, or the setting is off.
    let latest = || shop.site.node.read(|rows| *rows.get::<Digest>(()).unwrap()).unwrap();
    let sent = latest();
    let tomorrow = Digest { morning: sent.morning.plus(24 * HOUR_MS), ..sent };
    let propose = async |digest| {
        let action = Action::DigestSend(DigestSend(digest));
        let actor = Actor::Node;
        let command = Command::new(actor, action);
        shop.site.node.propose(command).await.unwrap();
    };
    shop.forget_mails().await;
    propose(sent).await;
    propose(Digest { waiting: Waiting::default(), ..tomorrow }).await;
    assert_eq!(shop.set(json!({ "daily_mail": false })).await.is(200)["daily_mail"], false);
    propose(tomorrow).await;
    shop.idle().await;
    assert_eq!((latest(), shop.site.mails().len()), (sent, shop.read.borrow().len()));
}
