#![no_main]
//! `typed_value` under libFuzzer.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::typed_value(data);
});
