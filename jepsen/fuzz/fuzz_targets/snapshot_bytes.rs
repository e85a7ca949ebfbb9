#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::snapshot_bytes`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::snapshot_bytes(data);
});
