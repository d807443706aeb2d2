//! JSON as the Go server reads and writes it.
//!
//! Reading differs from plain serde: field names match without regard to case, `null` leaves a field alone, unknown
//! fields are refused only in strict mode, and the texts of errors are those that clients know from the Go server.
//! Writing differs in the escapes of `<`, `>`, `&`, U+2028 and U+2029.
//!
//! Shapes need nothing but `#[derive(Deserialize)] #[serde(default)]` to be read this way.

pub mod base64;
mod nanos;
mod omit;
mod ordered_json;
mod problem;
mod quote;
pub mod raw_text;
mod reader;
mod scan;
pub mod time;
mod writer;

pub use nanos::Nanos;
pub use omit::{is_empty, null_is_empty};
pub use ordered_json::OrderedJson;
pub use problem::{JsonProblem, Strictness};
pub use quote::quote;
pub use reader::{decode, decode_all_but, decode_beside, decode_fields, decode_readable, decode_whole};
pub use scan::{go_quote, only_value};
pub use writer::encode;
