#![no_main]
//! `sheet_file` under libFuzzer.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::sheet_file(data);
});
