#![no_main]
//! `picture_location` under libFuzzer.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::picture_location(data);
});
