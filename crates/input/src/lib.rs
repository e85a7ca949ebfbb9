//! Parsers for the values that people type and save, one for each type of value. The API, the command
//! line, forms and file imports share them.
//!
//! A parser gives the same result for every way of writing a value. It refuses an ambiguous text, with
//! an error that names the cause. No input makes a parser panic.
pub mod blank;
pub mod code;
pub mod date;
pub mod duration;
pub mod flag;
pub mod format;
pub mod iban;
pub mod number;
mod numeral;
pub mod phone;
pub mod price;
pub mod secret;
pub mod sheet;
pub mod statement;
pub mod text;
pub mod time;
pub mod tracking;
