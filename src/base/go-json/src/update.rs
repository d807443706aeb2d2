//! Reading an object into fields that have values already, for texts that contain secrets.

use crate::problem::JsonProblem;
use crate::scan::{TooDeep, text_of, unquote, visit_members};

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
/// The text is not an object, or a value has the wrong type; some fields may then be changed. Unlike the errors in Go's
/// words, these never repeat a part of the text.
pub fn update_fields(text: &[u8], fields: &mut [(&'static str, Target<'_>)]) -> Result<(), JsonProblem> {
    let mut wrong = None;
    let is_object = visit_members(&text_of(text), TooDeep::Skipped, |key, raw| {
        let key = unquote(key);
        if let Some((name, target)) = fields.iter_mut().find(|(name, _)| name.eq_ignore_ascii_case(&key))
            && target.read(raw).is_none()
        {
            wrong = Some(*name);
        }
    });
    if !is_object {
        return Err(JsonProblem::new("the text is not a JSON object"));
    }
    wrong.map_or(Ok(()), |name| Err(JsonProblem::new(format!("{name} has the wrong type"))))
}

impl Target<'_> {
    /// Returns `None` if the value has another type.
    fn read(&mut self, raw: &str) -> Option<()> {
        match self {
            _ if raw == "null" => {}
            Self::Flag(flag) => **flag = raw.parse().ok()?,
            Self::Number(number) => **number = raw.parse().ok()?,
            Self::Text(text) if raw.starts_with('"') => **text = unquote(raw).into_owned(),
            Self::Text(_) => return None,
        }
        Some(())
    }
}
