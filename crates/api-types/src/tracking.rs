//! Links to carriers' tracking pages.

/// For each carrier: the names that it is known by, and the URL of its tracking page, to which the
/// tracking number is appended. Names are in lower case, without spaces or punctuation.
const CARRIERS: [(&[&str], &str); 12] = [
    (
        &["dhl", "dhlexpress", "dhlpaket", "dhlparcel", "dhlecommerce", "deutschepostdhl"],
        "https://www.dhl.com/global-en/home/tracking.html?tracking-id=",
    ),
    (
        &["ups", "upsground", "upsstandard", "upsexpress", "unitedparcelservice"],
        "https://www.ups.com/track?tracknum=",
    ),
    (
        &["usps", "uspsprioritymail", "unitedstatespostalservice"],
        "https://tools.usps.com/go/TrackConfirmAction?qtc_tLabels1=",
    ),
    (&["fedex", "fedexexpress", "fedexground"], "https://www.fedex.com/fedextrack/?trknbr="),
    (
        &["dpd", "dpdclassic", "dpddeutschland", "dpdgermany"],
        "https://tracking.dpd.de/status/en_US/parcel/",
    ),
    (&["gls", "glsgermany", "glsdeutschland"], "https://gls-group.eu/track/"),
    (
        &["hermes", "hermesgermany", "hermesdeutschland"],
        "https://www.myhermes.de/empfangen/sendungsverfolgung/sendungsinformation#",
    ),
    (&["royalmail"], "https://www.royalmail.com/track-your-item#/tracking-results/"),
    (
        &["cj", "cjlogistics", "cj대한통운", "대한통운", "cj택배"],
        "https://trace.cjlogistics.com/next/tracking.html?wblNo=",
    ),
    (
        &["한진", "한진택배"],
        "https://www.hanjin.com/kor/CMS/DeliveryMgr/WaybillResult.do?mCode=MN038&schLang=KR&wblnumText2=",
    ),
    (
        &["롯데", "롯데택배", "롯데글로벌로지스"],
        "https://www.lotteglogis.com/home/reservation/tracking/linkView?InvNo=",
    ),
    (
        &["우체국", "우체국택배", "우체국소포"],
        "https://service.epost.go.kr/trace.RetrieveDomRigiTraceList.comm?sid1=",
    ),
];

/// Returns the tracking URL of a parcel, or `None` if the carrier is unknown or the number is not
/// alphanumeric once spaces and hyphens are removed. The whole carrier name must match, ignoring
/// case, spaces and punctuation, since a similar name may be another company's.
pub fn url(carrier: Option<&str>, number: &str) -> Option<String> {
    let carrier = carrier?.to_lowercase();
    let number = number.replace([' ', '-'], "");
    let name: String = carrier.chars().filter(|c| c.is_alphanumeric()).collect();
    let (_, start) = CARRIERS.into_iter().find(|(names, _)| names.contains(&name.as_str()))?;
    number.bytes().all(|it| it.is_ascii_alphanumeric()).then(|| format!("{start}{number}"))
}
