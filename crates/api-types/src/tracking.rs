//! Where a parcel can be followed.

/// A word of the carrier's name in lower case, and the URL that takes the number. The first match counts.
const CARRIERS: [(&str, &str); 12] = [
    ("dhl", "https://www.dhl.com/global-en/home/tracking.html?tracking-id="),
    ("ups", "https://www.ups.com/track?tracknum="),
    ("usps", "https://tools.usps.com/go/TrackConfirmAction?qtc_tLabels1="),
    ("fedex", "https://www.fedex.com/fedextrack/?trknbr="),
    ("dpd", "https://tracking.dpd.de/status/en_US/parcel/"),
    ("gls", "https://gls-group.eu/track/"),
    ("hermes", "https://www.myhermes.de/empfangen/sendungsverfolgung/sendungsinformation#"),
    ("royal", "https://www.royalmail.com/track-your-item#/tracking-results/"),
    ("cj", "https://trace.cjlogistics.com/next/tracking.html?wblNo="),
    (
        "\u{d55c}\u{c9c4}",
        "https://www.hanjin.com/kor/CMS/DeliveryMgr/WaybillResult.do?mCode=MN038&schLang=KR&wblnumText2=",
    ),
    ("\u{b86f}\u{b370}", "https://www.lotteglogis.com/home/reservation/tracking/linkView?InvNo="),
    (
        "\u{c6b0}\u{ccb4}\u{ad6d}",
        "https://service.epost.go.kr/trace.RetrieveDomRigiTraceList.comm?sid1=",
    ),
];

/// The carrier's page for a number, if the carrier is known and the number is a single one.
pub fn url(carrier: Option<&str>, number: &str) -> Option<String> {
    let (carrier, number) = (carrier?.to_lowercase(), number.replace([' ', '-'], ""));
    let has = |name: &str| {
        carrier.split(|c: char| !c.is_ascii_alphabetic()).any(|word| word == name)
            || (!name.is_ascii() && carrier.contains(name))
    };
    let (_, start) = CARRIERS.into_iter().find(|(name, _)| has(name))?;
    number.bytes().all(|it| it.is_ascii_alphanumeric()).then(|| format!("{start}{number}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_known_carrier_and_a_plain_number_make_a_link() {
        assert_eq!(
            url(Some("UPS Ground"), "1Z 999-A").unwrap(),
            "https://www.ups.com/track?tracknum=1Z999A"
        );
        assert!(
            url(Some("CJ\u{b300}\u{d55c}\u{d1b5}\u{c6b4}"), "1").unwrap().contains("cjlogistics")
        );
        for (carrier, number) in
            [(None, "1"), (Some("Pickups Ltd"), "1"), (Some("DHL"), "1&x=2"), (Some("DHL"), "1, 2")]
        {
            assert_eq!(url(carrier, number), None);
        }
    }
}
