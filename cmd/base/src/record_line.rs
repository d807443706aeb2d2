//! Lines of files with messages or entries, one JSON object each, as exports and the JetStream API write them.

use client::{HeaderMap, stored_headers};
use data_encoding::BASE64;
use serde_json::{Map, Value};

use crate::stored_message::StoredRecord;

/// One line.
pub struct RecordLine {
    /// Its fields by their names in small letters.
    fields: Map<String, Value>,
    /// Whether it is a response of the API, with the message inside.
    is_response: bool,
}

/// A message in the form of the API: headers and body in base64.
pub struct ApiMessage {
    /// The subject that it is stored under.
    pub subject: String,
    pub seq: u64,
    pub headers: HeaderMap,
    pub body: Vec<u8>,
}

impl RecordLine {
    /// Reads a line.
    ///
    /// # Errors
    /// It is not a JSON object in UTF-8.
    pub fn read(line: &[u8]) -> Result<Self, String> {
        let text = human_input::text(line).map_err(|error| match error {
            // Its line is the only one here.
            human_input::TextError::NotUtf8 { .. } => "it is not UTF-8; save the file as UTF-8".to_owned(),
            human_input::TextError::Utf16 | human_input::TextError::Der => error.to_string(),
        })?;
        const ONE_DOCUMENT: &str =
            "the file is one JSON document; write one object on each line, for example with 'jq -c .[]'";
        let value: Value = serde_json::from_str(text).map_err(|error| match text.trim() {
            "{" | "[" | "[{" => ONE_DOCUMENT.to_owned(),
            _ => error.to_string(),
        })?;
        let mut fields = match value {
            Value::Object(fields) => fields,
            Value::Array(_) => return Err(ONE_DOCUMENT.to_owned()),
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {
                return Err("it is not a JSON object".to_owned());
            }
        };
        if fields.keys().any(|name| name.bytes().any(|letter| letter.is_ascii_uppercase())) {
            fields = fields.into_iter().map(|(name, value)| (name.to_ascii_lowercase(), value)).collect();
        }
        for (_, value) in fields.iter_mut().filter(|(name, _)| NUMBERS.contains(&name.as_str())) {
            *value = whole(value.take());
        }
        // The response to a request for a message holds it in this field.
        if let Some(Value::Object(message)) = fields.get_mut("message") {
            return Ok(Self { fields: std::mem::take(message), is_response: true });
        }
        fields.retain(|_, value| !value.is_null());
        Ok(Self { fields, is_response: false })
    }

    /// The message, if the line has the form of the API.
    ///
    /// # Errors
    /// Headers or body are not base64, or the body could be either that or text.
    pub fn api_message(&self) -> Result<Option<ApiMessage>, String> {
        const FIELDS: [&str; 5] = ["subject", "seq", "hdrs", "data", "time"];
        let has = |name: &str| self.fields.contains_key(name);
        if !has("hdrs") && !self.is_response {
            // Without headers, it has the fields of an exported line whose stream and size were removed.
            let is_api_like =
                has("seq") && has("time") && self.fields.keys().all(|name| FIELDS.contains(&name.as_str()));
            let data = self.fields.get("data").and_then(Value::as_str).filter(|data| !data.is_empty());
            let is_unclear = is_api_like && data.is_some_and(|data| BASE64.decode(data.as_bytes()).is_ok());
            return if is_unclear { Err(UNCLEAR_DATA.to_owned()) } else { Ok(None) };
        }
        let bytes = |name: &str| match self.fields.get(name) {
            None => Ok(Vec::new()),
            Some(value) => value
                .as_str()
                .and_then(|text| BASE64.decode(text.as_bytes()).ok())
                .ok_or_else(|| format!("{name:?} is not base64")),
        };
        if let Some(other) = self.fields.keys().find(|name| !FIELDS.contains(&name.as_str())) {
            return Err(format!("{other:?} does not belong to a message with \"hdrs\""));
        }
        Ok(Some(ApiMessage {
            subject: self.fields.get("subject").and_then(Value::as_str).unwrap_or_default().to_owned(),
            seq: self.fields.get("seq").and_then(Value::as_u64).unwrap_or_default(),
            headers: HeaderMap::from_block(bytes("hdrs")?),
            body: bytes("data")?,
        }))
    }

    /// The fields as a record of this program, which has no others than `known`.
    ///
    /// # Errors
    /// There is another one, or one has a value of another kind.
    pub fn record<T: serde::de::DeserializeOwned>(self, known: &[&str]) -> Result<T, String> {
        if let Some(other) = self.fields.keys().find(|name| !known.contains(&name.as_str())) {
            return Err(format!("unknown field {other:?}; it can have {}", known.join(", ")));
        }
        serde_json::from_value(Value::Object(self.fields)).map_err(|error| error.to_string())
    }
}

const UNCLEAR_DATA: &str =
    "\"data\" can be text or base64; add \"size\" to the line if it is text, or \"hdrs\": \"\" if it is base64";

/// Fields with a whole number, which spreadsheets write as `1.0` or `"1"`.
const NUMBERS: [&str; 4] = ["seq", "revision", "size", "delta"];

fn whole(value: Value) -> Value {
    if value.is_u64() {
        return value;
    }
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    human_input::count(&text).map_or(value, Value::from)
}

/// Reads a stored message from a line of `stream export`, of `store export`, or of the API.
///
/// # Errors
/// A sentence about what the line has instead.
pub fn stored_record(line: &[u8]) -> Result<StoredRecord, String> {
    const FIELDS: &[&str] =
        &["subject", "data", "data_base64", "headers", "headers_base64", "stream", "seq", "time", "size", "deleted"];
    let mut line = RecordLine::read(line)?;
    if let Some(message) = line.api_message()? {
        return Ok(StoredRecord::of_api(message));
    }
    match line.fields.get_mut("headers") {
        // `store export` writes the block as it is stored.
        Some(Value::String(block)) => {
            let headers = stored_headers(block.as_bytes());
            line.fields.insert("headers".to_owned(), serde_json::json!(headers));
        }
        Some(Value::Object(headers)) => {
            for value in headers.values_mut().filter(|value| value.is_string()) {
                *value = Value::Array(vec![value.take()]);
            }
        }
        Some(_) | None => {}
    }
    line.fields.remove("deleted");
    line.record(FIELDS)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(line: &str) -> Result<StoredRecord, String> {
        stored_record(line.as_bytes())
    }

    #[test]
    fn messages_are_read_in_every_form_that_tools_write() {
        let exported = read(r#"{"stream":"S","seq":1,"time":"","subject":"a","size":2,"data":"aGk="}"#).expect("valid");
        assert_eq!(exported.encoded.data.as_deref(), Some("aGk="), "text of our own stays text");
        let message =
            r#"{"subject":"a","seq":7,"hdrs":"TkFUUy8xLjANCkE6IGINCg0K","data":"aGk=","time":"2024-02-14T00:00:00Z"}"#;
        for line in [message.to_owned(), format!(r#"{{"type":"x","message":{message}}}"#)] {
            let record = read(&line).expect("valid");
            assert_eq!(
                (record.seq, record.encoded.data.as_deref(), &record.headers["A"][0]),
                (7, Some("hi"), &"b".to_owned())
            );
        }
        let bare = r#"{"subject":"a","seq":7,"data":"/w==","time":"2024-02-14T00:00:00Z""#;
        for line in [format!("{bare},\"hdrs\":\"\"}}"), format!("{{\"message\":{bare}}}}}")] {
            assert_eq!(read(&line).expect("valid").encoded.data_base64.as_deref(), Some("/w=="));
        }
        assert_eq!(read(&format!("{bare},\"size\":4}}")).expect("valid").encoded.data.as_deref(), Some("/w=="));
        let offline = r#"{"seq":1,"time":"","subject":"a","headers":"NATS/1.0\r\nA: b\r\n\r\n","data":"x"}"#;
        assert_eq!(read(offline).expect("valid").headers["A"], ["b"]);
        let typed = read("\u{feff}{\"Seq\":1.0,\"Subject\":\"a\",\"headers\":{\"A\":\"b\"},\"data\":\"x\"}\r\n")
            .expect("valid");
        assert_eq!((typed.subject.as_str(), &typed.headers["A"][0]), ("a", &"b".to_owned()));
    }

    #[test]
    fn what_is_not_understood_is_named() {
        for (line, wanted) in [
            (r#"{"subject":"a","seq":1,"time":"","data":"test"}"#, "can be text or base64"),
            (r#"{"subject":"a","payload":"x"}"#, "unknown field \"payload\""),
            (r#"{"subject":"a","hdrs":"?","data":"x"}"#, "\"hdrs\" is not base64"),
            (r#"{"subject":"a","data":5}"#, "expected a string"),
            ("[", "one object on each line"),
            ("[{}]", "one object on each line"),
            ("5", "not a JSON object"),
            ("{\0\"\0", "UTF-16"),
        ] {
            let problem = read(line).expect_err(line);
            assert!(problem.contains(wanted), "{line}: {problem}");
        }
    }
}
