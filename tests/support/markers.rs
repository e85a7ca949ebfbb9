//! Distinguishes a fault build from a normal build by searching the binary.

/// Strings that only the fault build should contain.
pub(crate) const MARKERS: &[&str] = &[
    "FIRSTCOME_FAULT_",
    "+fault (",
    "this is a fault build",
    "failpoint ",
    "oversell_off_by_one",
    "ack_before_fsync",
    "log_append_before",
    "drift_ppm",
];

/// Returns a predicate that tells whether the file of a program contains a text.
pub(crate) fn search_in(program: &str) -> impl Fn(&str) -> bool {
    let bytes = std::fs::read(program).expect("the program");
    move |text| memchr::memmem::find(&bytes, text.as_bytes()).is_some()
}
