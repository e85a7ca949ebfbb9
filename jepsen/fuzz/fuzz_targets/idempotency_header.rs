#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::idempotency_header`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::idempotency_header(data);
});
