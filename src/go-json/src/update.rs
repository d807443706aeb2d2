//! Reading an object into fields that have values already, for texts that contain secrets.

use crate::problem::JsonProblem;
use crate::scan::{members, text_of, unquote};

/// A field that [`update_fields`] may overwrite.
pub enum Target<'a> {
    Flag(&'a mut bool),
    Text(&'a mut String),
    Number(&'a mut i64),
}

/// Overwrites the fields that an object names. Keys match in any case, the last of equal keys wins, unknown keys are skipped,
/// and `null` changes nothing.
///
/// # Errors
/// The text is not an object, or a value has the wrong type; the fields before it are then changed. Unlike the errors in Go's
/// words, these never repeat a part of the text.
pub fn update_fields(text: &[u8], fields: &mut [(&'static str, Target<'_>)]) -> Result<(), JsonProblem> {
    let text = text_of(text);
    let members = members(&text).ok_or_else(|| JsonProblem::new("the text is not a JSON object"))?;
    for (key, raw) in members {
        let key = unquote(key);
        let Some((name, target)) = fields.iter_mut().find(|(name, _)| name.eq_ignore_ascii_case(&key)) else {
            continue;
        };
        let wrong_type = || JsonProblem::new(format!("{name} has the wrong type"));
        match target {
            _ if raw == "null" => {}
            Target::Flag(flag) => **flag = raw.parse().map_err(|_| wrong_type())?,
            Target::Number(number) => **number = raw.parse().map_err(|_| wrong_type())?,
            Target::Text(text) if raw.starts_with('"') => **text = unquote(raw).into_owned(),
            Target::Text(_) => return Err(wrong_type()),
        }
    }
    Ok(())
}
