//! The countries, currencies and time zones that forms offer, as values with their labels.

use firstcome_domain::kernel::currency::currencies as all_currencies;

use crate::format;
use crate::visit::Visit;

/// The areas whose time zones are offered. Zones outside them are aliases or fixed offsets.
const AREAS: [&str; 10] = [
    "Africa",
    "America",
    "Antarctica",
    "Arctic",
    "Asia",
    "Atlantic",
    "Australia",
    "Europe",
    "Indian",
    "Pacific",
];

pub(super) fn countries(v: &Visit) -> Vec<(String, String)> {
    format::countries(v).into_iter().map(|(it, name)| (it.code().to_owned(), name)).collect()
}

pub(super) fn currencies(_: &Visit) -> Vec<(String, String)> {
    let mut codes: Vec<_> = all_currencies().map(|(code, _)| code).collect();
    codes.sort_unstable();
    codes.into_iter().map(|code| (code.to_owned(), code.to_owned())).collect()
}

pub(super) fn zones(_: &Visit) -> Vec<(String, String)> {
    let is_place = |name: &str| name.split_once('/').is_some_and(|(area, _)| AREAS.contains(&area));
    let names = jiff::tz::db().available().map(|name| name.as_str().to_owned());
    let mut names: Vec<_> = names.filter(|name| is_place(name) || name == "UTC").collect();
    names.sort_unstable();
    names.into_iter().map(|name| (name.clone(), name.replace('_', " "))).collect()
}
