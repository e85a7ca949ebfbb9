use encoding_rs::{
    BIG5, EUC_JP, EUC_KR, GBK, MACINTOSH, SHIFT_JIS, WINDOWS_1250, WINDOWS_1251, WINDOWS_1252,
    WINDOWS_1254,
};
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};

use super::*;

/// A file whose second line has this name.
fn sheet(name: &str) -> String {
    format!("name,price\r\n{name},1\r\n")
}

fn saved(name: &str, page: &'static encoding_rs::Encoding) -> Vec<u8> {
    let text = sheet(name);
    let (bytes, _, has_lost) = page.encode(&text);
    assert!(!has_lost, "{name} in {}", page.name());
    bytes.into_owned()
}

/// The text in each Unicode encoding.
fn unicode(text: &str) -> [(Encoding, Vec<u8>); 5] {
    let points = || text.chars().map(u32::from);
    [
        (Encoding::Utf8, text.as_bytes().to_vec()),
        (Encoding::Utf16Le, text.encode_utf16().flat_map(u16::to_le_bytes).collect()),
        (Encoding::Utf16Be, text.encode_utf16().flat_map(u16::to_be_bytes).collect()),
        (Encoding::Utf32Le, points().flat_map(u32::to_le_bytes).collect()),
        (Encoding::Utf32Be, points().flat_map(u32::to_be_bytes).collect()),
    ]
}

#[test]
fn unicode_is_decoded_with_any_number_of_byte_order_marks() {
    let text = sheet("가방 Größe 一 🎁");
    for marks in ["", "\u{feff}", "\u{feff}\u{feff}"] {
        for (encoding, mut bytes) in unicode(&format!("{marks}{text}")) {
            bytes.extend(encoding.encode_ascii("x\u{1a}"));
            assert_eq!(detect(&bytes), Ok((format!("{text}x").into(), encoding)), "{marks:?}");
        }
    }
    assert_eq!(decode(b""), Ok("".into()));
}

#[test]
fn korean_encoding_is_detected_from_a_single_word() {
    let names = "컵|책상|치킨|홍길동|T셔츠|A형|똠양꿍|똠방각하|머그컵(大)|㈜한빛 ★특가★|Mug ★|USB케이블 2m|\
                 CJ대한통운|쀍 소리가 나는 인형|서울특별시 강남구 테헤란로 152";
    for name in names.split('|') {
        let bytes = saved(name, EUC_KR);
        assert_eq!(detect(&bytes), Ok((sheet(name).into(), Encoding::Cp949)), "{name}");
    }
}

#[test]
fn windows_1252_text_is_not_misdetected_as_a_korean_encoding() {
    let names = "Größe|GRÖßE|café|Äpfel|Öl|ÄÖ|ÄÖÜ äöüß|Crème brûlée à l’orange|PROMOÇÃO|coração|\
                 ¡Jalapeño!|Blåbær|cœur|12,50 €|€12|£5|40°C|Ø 8 cm|2 m²|½ l|5 µm|LEGO® Set™|\
                 “Moon” – lamp…|„Mond“|«\u{a0}été\u{a0}»|1\u{a0}000|10×20|Nº 5|McCafé|Ann´s|© Ann";
    for name in names.split('|') {
        let bytes = saved(name, WINDOWS_1252);
        assert_eq!(detect(&bytes), Ok((sheet(name).into(), Encoding::Windows1252)), "{name}");
    }
}

#[test]
fn unsupported_or_ambiguous_encodings_are_refused_with_a_line_number() {
    for (page, names) in [
        (SHIFT_JIS, "マグカップ|湯のみ|東京|抹茶茶碗"),
        (EUC_JP, "マグカップ|湯のみ"),
        (GBK, "陶瓷杯|茶杯|无线台灯|北京烤鸭"),
        (BIG5, "陶瓷杯|無線檯燈"),
        (WINDOWS_1251, "Кружка|Чай|Чашка и блюдце"),
        (WINDOWS_1250, "Łódź|biały|Hrneček|Příliš|świeca"),
        (WINDOWS_1254, "Kırmızı|Şeker"),
        (MACINTOSH, "Größe|café|Müsli|Käse|Crème|España|Ann’s|40°C"),
        (WINDOWS_1252, "ÄÜ"),
    ] {
        for name in names.split('|') {
            let bytes = saved(name, page);
            assert_eq!(decode(&bytes).map_err(TextError::line), Err(2), "{name} {}", page.name());
        }
    }
}

#[test]
fn invalid_bytes_are_reported_with_their_line_number() {
    let damaged = |line, encoding| Err(TextError::Damaged { line, encoding });
    for (start, end, expected) in [
        ("name\rcafé\r", &b"caf\xe9\r"[..], damaged(3, Encoding::Utf8)),
        ("이름\r\n도자기\r\n", b"\xec\xbb", damaged(3, Encoding::Utf8)),
        ("\u{feff}name\n", b"caf\xe9", damaged(2, Encoding::Utf8)),
        ("", b"\xff\xfea\0\n\0\0\xd8a\0", damaged(2, Encoding::Utf16Le)),
        ("", b"\xff\xfea\0b", damaged(1, Encoding::Utf16Le)),
        ("name,price\nMug,1", b"\0\n", Err(TextError::Binary { line: 2 })),
        ("", b"PK\x03\x04\x14\0\0\0\x08\0\xe9", Err(TextError::Binary { line: 1 })),
    ] {
        assert_eq!(decode(&[start.as_bytes(), end].concat()), expected, "{start:?} {end:?}");
    }
}

#[test]
fn lines_are_split_at_lf_cr_and_crlf() {
    assert_eq!(lines("a\r\n\nb\rc\r\r\nd\n").collect::<Vec<_>>(), ["a", "", "b", "c", "d"]);
}

proptest! {
    #![proptest_config(Config {
        cases: 1000,
        rng_seed: RngSeed::Fixed(34),
        failure_persistence: None,
        ..Config::default()
    })]

    #[test]
    fn any_bytes_either_decode_or_fail_with_a_valid_line_number(
        mark in prop::sample::select(vec![&b""[..], b"\xff\xfe", b"\xfe\xff", b"\xef\xbb\xbf"]),
        rest in prop::collection::vec(prop_oneof![any::<u8>(), 0xa0_u8.., b'a'..=b'z'], 0..24),
    ) {
        let bytes = [mark, &rest].concat();
        match decode(&bytes) {
            Ok(text) => prop_assert!(!text.contains('\0')),
            Err(error) => prop_assert!((1..=bytes.len()).contains(&error.line())),
        }
    }

    #[test]
    fn unicode_with_a_byte_order_mark_round_trips(name in "\\PC{0,20}") {
        let text = sheet(&name);
        for (_, bytes) in unicode(&format!("\u{feff}{text}")) {
            prop_assert_eq!(decode(&bytes), Ok(text.as_str().into()));
        }
    }
}
