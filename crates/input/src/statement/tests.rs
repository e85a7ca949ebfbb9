//! The layouts are those of the banks' exports. The lines are made up.

use super::*;

/// The statement of each bank has a credit from Eva Roth with the text `K00123`, and most have an outgoing
/// line, a pending one or a balance too.
const BANKS: &[(&str, &str, &str)] = &[
    ("Sparkasse", "1024.90EUR", "\"Auftragskonto\";\"Buchungstag\";\"Valutadatum\";\"Buchungstext\";\"Verwendungszweck\";\"Beguenstigter/Zahlungspflichtiger\";\"Betrag\";\"Waehrung\";\"Info\"
\"DE00\";\"04.01.27\";\"04.01.27\";\"GUTSCHRIFT\";\"K00123\";\"Eva Roth\";\"1.024,90\";\"EUR\";\"Umsatz gebucht\"
\"DE00\";\"04.01.27\";\"04.01.27\";\"GUTSCHRIFT\";\"K00124\";\"Leo\";\"4,90\";\"EUR\";\"Umsatz vorgemerkt\""),
    ("DKB", "1000.50EUR", "\"Girokonto\";\"DE00\"\n\"\"\n\"Kontostand vom 04.01.2027:\";\"5.000,01 EUR\"\n\"\"
Buchungsdatum;Wertstellung;Status;Zahlungspflichtige*r;Zahlungsempfänger*in;Verwendungszweck;Umsatztyp;IBAN;Betrag (€)
04.01.27;04.01.27;Gebucht;Eva Roth;Laden;K00123;Eingang;DE11;1.000,5
04.01.27;04.01.27;Vorgemerkt;Leo;Laden;K00124;Eingang;DE11;5
03.01.27;03.01.27;Gebucht;Laden;Weberei;Stoff;Ausgang;DE11;-70"),
    ("ING", "25.00EUR", "Umsatzanzeige;Datei erstellt am: 05.01.2027 13:18\n\nIBAN;DE00\nSaldo;1172,12;EUR\n
Buchung;Valuta;Auftraggeber/Empfänger;Buchungstext;Verwendungszweck;Saldo;Währung;Betrag;Währung
04.01.2027;04.01.2027;Eva Roth;Gutschrift;K00123;1.172,12;EUR;25,00;EUR"),
    ("Deutsche Bank", "2000.00EUR", "Umsätze\nKonto;IBAN;Währung\nAktivKonto;DE00;EUR\n\nLetzter Kontostand;;;;2.500,00;EUR
Buchungstag;Wert;Umsatzart;Begünstigter / Auftraggeber;Verwendungszweck;Betrag;Soll;Haben;Währung
4.1.2027;4.1.2027;SEPA;Eva Roth;K00123;;;2.000;EUR
4.1.2027;4.1.2027;SEPA;Weberei;Stoff;;-70;;EUR
Kontostand;5.1.2027;;;3.250,00;EUR"),
    ("comdirect", "25.00EUR", ";\n\"Umsätze Girokonto\";\"Zeitraum: 30 Tage\";\n
\"Buchungstag\";\"Wertstellung (Valuta)\";\"Vorgang\";\"Buchungstext\";\"Umsatz in EUR\";
\"offen\";\"--\";\"Übertrag\";\"Auftraggeber: Leo\";\"9,00\";
\"04.01.2027\";\"04.01.2027\";\"Übertrag\";\"Auftraggeber: Eva Roth Buchungstext: K00123\";\"25,00\";\n
\"Alter Kontostand\";\"1.000,00 EUR\";"),
    ("KB Kookmin", "30000KRW", "거래내역조회\n계좌번호,000-00\n거래일시,적요,보낸분/받는분,송금메모,출금액(원),입금액(원),잔액(원),거래점
2027.01.04 08:33:28,전자금융,Eva Roth K00123,,0,\"30,000\",\"130,000\",본점
2027.01.04 09:00:00,체크카드,문구점,,\"5,000\",0,\"125,000\",본점
합계,,,,\"5,000\",\"30,000\",,"),
    ("Shinhan", "50000KRW", "거래일자,거래시간,적요,출금(원),입금(원),내용,잔액(원),거래점
2027-01-04,12:00:00,타행이체,0,\"50,000\",Eva Roth K00123,\"150,000\",본점"),
    ("Kakao Bank", "30000KRW", "카카오뱅크 거래내역\n거래일시,구분,거래금액,거래 후 잔액,거래구분,내용,메모
2027.01.04 07:03:24,입금,\"30,000원\",\"130,000\",일반입금,Eva Roth K00123,
2027.01.04 08:00:00,출금,\"9,000원\",\"121,000\",일반이체,문구점,"),
    ("Lloyds", "25.00EUR", "Transaction Date,Transaction Type,Sort Code,Account Number,Transaction Description,Debit Amount,Credit Amount,Balance,
04/01/2027,FPI,'11-22-33,12345678,Eva Roth K00123 ,,25,8029.49
28/12/2026,DD,'11-22-33,12345678,POWER,80.10,,8004.49"),
    ("Chase", "25.00EUR", "Details,Posting Date,Description,Amount,Type,Balance,Check or Slip #
CREDIT,01/04/2027,\"Eva Roth K00123\",25.00,ACH_CREDIT,125.00,,
DEBIT,12/28/2026,POWER,-80.10,ACH_DEBIT,100.00,,"),
    ("Starling", "25.00GBP", "Date,Counter Party,Reference,Type,Amount (GBP),Balance (GBP),Notes
,Opening Balance,,,,200.00,
04/01/2027,Eva Roth,K00123,FASTER PAYMENT,25.00,225.00,"),
    ("Revolut", "25.00USD", "Type,Product,Started Date,Completed Date,Description,Amount,Fee,Currency,State,Balance
TOPUP,Current,2027-01-03 23:30:00,2027-01-04 00:30:05,Eva Roth K00123,25.00,0.00,USD,COMPLETED,125.00
TOPUP,Current,2027-01-04 14:30:00,,Leo,25.00,0.00,USD,PENDING,"),
    ("ING Netherlands", "25.00EUR", "Datum;Naam / Omschrijving;Rekening;Code;Af Bij;Bedrag (EUR);Mededelingen
20270104;Eva Roth;NL00;OV;Bij;25,00;K00123
20270104;Leo;NL00;OV;Af;25,00;Refund K00124"),
    ("PostFinance", "25.50CHF", "Datum von:;=\"01.01.2027\"\nWährung:;=\"CHF\"\n
Datum;Avisierungstext;Gutschrift in CHF;Lastschrift in CHF;Valuta;Saldo in CHF\n
04.01.2027;\"GUTSCHRIFT Eva Roth K00123\";25.5;;04.01.2027;1000\n\nDisclaimer:\nOhne Gewähr."),
];

fn context() -> Context {
    let today = crate::date::read("2027-01-05").unwrap();
    Context { currency: Currency::new("EUR"), date_order: None, today }
}

fn read_with(file: &[u8], context: Context) -> Result<Statement, String> {
    let read = read(file, &Mapping::default(), context, &mut Outline::default());
    read.map_err(|faults| format!("line {}: {}", faults[0].line, faults[0].cause))
}

/// Returns the day, the amount and the words of each credit.
fn credits(file: impl AsRef<[u8]>) -> Vec<(Date, Money, String)> {
    let statement = read_with(file.as_ref(), context()).unwrap();
    let words = |it: &Credit| one_line([it.payer.as_str(), it.text.as_str()]);
    statement.credits.iter().map(|it| (it.day, it.money, words(it))).collect()
}

fn credit(day: &str, money: &str, words: &str) -> (Date, Money, String) {
    (crate::date::read(day).unwrap(), crate::price::read(money, None).unwrap(), words.to_owned())
}

#[test]
fn each_banks_sample_statement_parses_to_its_one_incoming_payment() {
    for (bank, money, file) in BANKS {
        let statement =
            read_with(file.as_bytes(), context()).unwrap_or_else(|why| panic!("{bank}: {why}"));
        assert_eq!(statement.credits.len(), 1, "{bank}: {statement:?}");
        let (day, amount, words) = credits(file).remove(0);
        assert_eq!((day, amount, String::new()), credit("2027-01-04", money, ""), "{bank}");
        assert!(words.contains("Eva Roth") && words.contains("K00123"), "{bank}: {words}");
    }
}

#[test]
fn a_statement_yields_the_same_credits_in_any_date_format_amount_format_and_encoding() {
    let expected = [credit("2027-01-04", "1024.90EUR", "Jörg K00123")];
    let days = [
        "2027-01-04",
        "04.01.2027",
        "4.1.27",
        "04/01/2027",
        "01/04/2027",
        "27.01.04",
        "20270104",
        "4 Jan 2027",
        "2027. 1. 4. 오후 3:05",
        "2027-01-04T23:59:00+09:00",
        "20270104153000",
        "1/4/27 3:05 PM",
        "04-Jan-27",
    ];
    let amounts = [
        ("amount", "1.024,90", "-7,00"),
        ("amount", "+1,024.90", "(7.00)"),
        ("amount", "1024.9 CR", "7 DR"),
        ("amount", "€ 1 024,90", "7,00-"),
        ("amount|S/H", "1024,90|H", "7,00|S"),
        ("debit|credit", "|1024.90", "7.00|"),
        ("debit|credit", "0|1024.90", "-7.00|0.00"),
    ];
    for (day, (titles, incoming, outgoing)) in
        days.iter().flat_map(|day| amounts.map(|it| (day, it)))
    {
        let lines = [
            format!("date|text|{titles}"),
            format!("{day}|Jörg K00123|{incoming}"),
            format!("{day}|Rent|{outgoing}"),
        ];
        for (separator, title) in [(",", ""), (";", "Account 1234\n\n"), ("\t", "")] {
            let quoted = lines
                .iter()
                .map(|line| format!("\"{}\"\r\n", line.replace('|', &format!("\"{separator}\""))));
            let file = title.to_owned() + &quoted.collect::<String>();
            assert_eq!(credits(&file), expected, "{file}");
            let wide: Vec<u8> =
                format!("\u{feff}{file}").encode_utf16().flat_map(u16::to_le_bytes).collect();
            assert_eq!(credits(wide), expected, "{file}");
        }
    }
    let western =
        encoding_rs::WINDOWS_1252.encode("Buchungstag;Text;Betrag\n4.1.27;Jörg K00123;1024,90").0;
    assert_eq!(credits(western), expected);
    let korean =
        encoding_rs::EUC_KR.encode("거래일시,내용,입금액(원)\n2027.01.04,홍길동K00123,30000").0;
    assert_eq!(credits(korean), [credit("2027-01-04", "30000KRW", "홍길동K00123")]);
}

#[test]
fn an_ambiguous_or_malformed_statement_is_refused_with_the_reason() {
    let refusal = |file: &str| read_with(file.as_bytes(), context()).unwrap_err();
    let ambiguous = "date,text,amount\n03/03/2026,A,1\n11/12/2026,B,1";
    assert!(refusal(ambiguous).starts_with("line 3: \"11/12/2026\" is ambiguous"));
    let chosen = Context { date_order: Some(DateOrder::MonthFirst), ..context() };
    assert_eq!(
        read_with(ambiguous.as_bytes(), chosen).unwrap().credits[1].day,
        credit("2026-11-12", "1EUR", "").0
    );
    assert_eq!(
        refusal("date,text,amount\n13/12/2026,A,1\n31/31/2026,B,1"),
        "line 3: \"31/31/2026\" is not a date"
    );
    assert!(refusal("date,text,amount\n2027-01-04,A,12-5").starts_with("line 2: "));
    assert!(refusal("date,text,balance\n2027-01-04,A,12").contains("missing"));
    let no_currency = Context { currency: None, ..context() };
    assert!(
        read_with(b"date,text,amount\n2027-01-04,A,12", no_currency)
            .unwrap_err()
            .contains("currency")
    );
}

fn camt(entries: &str) -> String {
    format!(
        "<?xml version=\"1.0\"?>\n<Document xmlns=\"urn:iso:std:iso:20022:tech:xsd:camt.053.001.02\"><BkToCstmrStmt>\
         <Stmt><Bal><Amt Ccy=\"EUR\">900.00</Amt><CdtDbtInd>CRDT</CdtDbtInd></Bal>{entries}</Stmt></BkToCstmrStmt></Document>"
    )
}

#[test]
fn a_camt_statement_yields_one_incoming_payment_per_transaction_of_a_booked_credit_entry() {
    let entry = |direction: &str, status: &str, details: &str| {
        format!(
            "<Ntry><Amt Ccy=\"EUR\">000049.80</Amt><CdtDbtInd>{direction}</CdtDbtInd><Sts>\n{status}\n</Sts>\
             <BookgDt><Dt>2027-01-04+01:00</Dt></BookgDt><NtryDtls>{details}</NtryDtls></Ntry>"
        )
    };
    let details = |amount: &str, payer: &str, text: &str| {
        format!(
            "<TxDtls>{amount}<RltdPties><Dbtr>{payer}</Dbtr></RltdPties><RmtInf><Ustrd>{text}</Ustrd></RmtInf></TxDtls>"
        )
    };
    let cut = "Bestellung vom Montag, Nummer: K001</Ustrd><Ustrd>23";
    let single = details(
        "<AmtDtls><InstdAmt><Amt Ccy=\"USD\">55</Amt></InstdAmt></AmtDtls>",
        "<Nm>J&#246;rg &amp; Co</Nm>",
        cut,
    );
    let batch = details("<Amt Ccy=\"EUR\">24.90</Amt>", "<Pty><Nm>Mia</Nm></Pty>", "A")
        + &details("<AmtDtls><TxAmt><Amt Ccy=\"EUR\">24.9</Amt></TxAmt></AmtDtls>", "", "B");
    let entries = [
        entry("CRDT", "BOOK", &single),
        entry("CRDT", "<Cd>BOOK</Cd>", &batch),
        entry("CRDT", "BOOK", &(details("", "", "C") + &details("", "", "D"))),
        entry("DBIT", "BOOK", &single),
        entry("CRDT", "<Cd>PDNG</Cd>", &single),
    ];
    let file = camt(&entries.concat());
    let expected = [
        ("49.80EUR", "Jörg & Co Bestellung vom Montag, Nummer: K00123"),
        ("24.90EUR", "Mia A"),
        ("24.90EUR", "B"),
        ("49.80EUR", "C D"),
    ];
    assert_eq!(credits(&file), expected.map(|(money, words)| credit("2027-01-04", money, words)));
    let skipped = read_with(file.as_bytes(), context()).unwrap().skipped;
    assert_eq!(skipped, [(5, Skip::Outgoing), (6, Skip::Pending)]);

    // The entry's amount is less than the sum of its transactions, so they count as one credit.
    let too_much = details("<Amt Ccy=\"EUR\">30</Amt>", "", "A")
        + &details("<Amt Ccy=\"EUR\">30</Amt>", "", "B");
    let short = camt(&entry("CRDT", "BOOK", &too_much));
    assert_eq!(credits(short), [credit("2027-01-04", "49.80EUR", "A B")]);

    for damaged in [&file[..file.len() - 30], &camt("<Ntry>&xxe;</Ntry>"), &camt(&"<a>".repeat(99))]
    {
        assert!(read_with(damaged.as_bytes(), context()).unwrap_err().contains("damaged"));
    }
    for end in 0..file.len() {
        assert!(read_with(&file.as_bytes()[..end], context()).is_err(), "{end}");
    }
}
