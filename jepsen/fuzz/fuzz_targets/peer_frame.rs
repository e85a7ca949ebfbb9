#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::peer_frame`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::peer_frame(data);
});
