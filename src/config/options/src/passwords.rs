//! `password` and `token`, as one text or a list, and `password_file` and `token_file`.
//!
//! No message quotes a value or the content of a file.

use account::{Passwords, is_bcrypt};
use conf::{ConfEntry, Source, Value};

use crate::field::FieldKind;
use crate::reader::Reader;

/// The keys that exclude each other in a block.
pub(crate) const ALTERNATIVES: [(&str, &str); 2] = [("password", "password_file"), ("token", "token_file")];

pub(crate) const PASSWORD_FILE: &str = "File with the password, or a list of files; not in nats-server.";
pub(crate) const TOKEN_FILE: &str = "File with the token, or a list of files; not in nats-server.";

/// Reads a password or a list of them. A single empty text is none.
pub(crate) fn read(entry: &ConfEntry, reader: &mut Reader<'_>) -> Option<Passwords> {
    // First, because `[x]` in a variable of the environment is a password.
    if let Some(text) = entry.value.as_secret() {
        let only = read_text(entry, &entry.value, text, reader);
        return (!only.is_empty()).then(|| only.into());
    }
    let Some(values) = entry.value.kind.as_array() else {
        reader.wrong_type(entry, FieldKind::Texts);
        return None;
    };
    reader.own_settings.push((format!("the list in {}", reader.path()), entry.key_position.clone()));
    let mut entries = Vec::new();
    for value in values {
        let Some(text) = value.as_secret() else {
            reader.wrong_element(entry, value, "text");
            return None;
        };
        reader.listed_passwords.insert(text.to_owned());
        entries.push(read_text(entry, value, text, reader));
    }
    checked_list(entry, entries, reader)
}

/// Reads the password in a file, or in each of several.
pub(crate) fn read_files(entry: &ConfEntry, reader: &mut Reader<'_>) -> Option<Passwords> {
    let paths = reader.texts(entry)?;
    let mut entries = Vec::new();
    for (path, _) in &paths {
        reader.check_file(entry, path, |content| {
            entries.push(password_in(content)?);
            Ok(())
        });
    }
    if entries.len() < paths.len() {
        return None;
    }
    checked_list(entry, entries, reader)
}

fn read_text(entry: &ConfEntry, value: &Value, text: &str, reader: &mut Reader<'_>) -> String {
    if is_bcrypt(text) {
        // Nothing but the hash is compared, and a line break after it would lock the user out.
        return text.trim_end().to_owned();
    }
    if text.ends_with('\n') {
        let message = format!("the text of {:?} ends with a line break, which clients have to send too", entry.key);
        reader.warn(Some(value.position.clone()), message, false);
    } else if !text.is_empty() && value.source != Source::Environment {
        reader.has_plain_secret = true;
    }
    text.to_owned()
}

fn password_in(content: &[u8]) -> Result<String, String> {
    let text = std::str::from_utf8(content).map_err(|_| "it is not UTF-8 text")?;
    let line = text.strip_suffix("\r\n").or_else(|| text.strip_suffix('\n')).unwrap_or(text);
    if line.is_empty() {
        // A secret that is not mounted yet, or half written, must not turn the login off.
        return Err("it is empty".to_owned());
    }
    if line.contains('\n') {
        return Err("it has several lines; for several passwords, list one file for each".to_owned());
    }
    Ok(if is_bcrypt(line) { line.trim_end() } else { line }.to_owned())
}

fn checked_list(entry: &ConfEntry, entries: Vec<String>, reader: &mut Reader<'_>) -> Option<Passwords> {
    if entries.is_empty() || entries.iter().any(String::is_empty) {
        reader.bad_value(entry, "neither the list nor one of its entries may be empty");
        return None;
    }
    if entries.iter().filter(|text| is_bcrypt(text)).count() > Passwords::HASHES_MAX {
        let max = Passwords::HASHES_MAX;
        reader.bad_value(entry, format!("a list may have at most {max} bcrypt hashes, because each slows down logins"));
        return None;
    }
    Passwords::new(entries)
}

#[cfg(test)]
mod tests {
    use std::io;
    use std::path::Path;

    use conf::ConfigInputs;

    use crate::load::{Loaded, load_text};

    /// A file contains its own name, and so does a variable of the environment.
    fn load(text: &str) -> Result<Loaded, String> {
        let read_file = |path: &Path| match path.to_str() {
            Some("missing") | None => Err(io::ErrorKind::NotFound.into()),
            Some(name) => Ok(name.replace("FILE", "hidden").into_bytes()),
        };
        let inputs = ConfigInputs { read_file: &read_file, environment: &|name| Some(name.to_owned()) };
        load_text("t", text.as_bytes(), inputs).map_err(|errors| errors.to_string())
    }

    fn tokens(settings: &str) -> Vec<String> {
        let loaded = load(&format!("authorization {{ {settings} }}")).unwrap();
        loaded.options.auth.config.token.unwrap().entries().to_vec()
    }

    #[test]
    fn lists_take_texts_and_variables_and_files_lose_one_line_end() {
        assert_eq!(tokens("N: 007, token: [a, $N, $ENV]"), ["a", "007", "ENV"]);
        assert_eq!(tokens("BOTH: [a, b], token: $BOTH"), ["a", "b"]);
        assert_eq!(tokens(r#"token_file: ["a\n", "b\r\n", " c "]"#), ["a", "b", " c "]);
    }

    #[test]
    fn what_would_open_or_slow_down_a_login_is_an_error() {
        for (settings, wanted) in [
            ("token: []", "may be empty"),
            ("token: [hidden, '']", "may be empty"),
            ("token: [hidden, 5]", "takes text"),
            ("token: ['$2a$04$hidden', '$2a$04$b', '$2a$04$c']", "at most 2 bcrypt hashes"),
            ("token_file: []", "may be empty"),
            ("token_file: ''", "it is empty"),
            (r#"token_file: "\n""#, "it is empty"),
            (r#"token_file: "FILE\nFILE""#, "several lines"),
            ("token_file: [FILE, missing]", "missing"),
            ("token: hidden, token_file: FILE", "not both"),
            ("user: u, password_file: FILE, pass: hidden", "not both"),
        ] {
            let error = load(&format!("authorization {{ {settings} }}")).map(drop).expect_err(settings);
            assert!(error.contains(wanted) && !error.contains("hidden"), "{settings}: {error}");
        }
    }

    #[test]
    fn a_listed_password_is_in_no_digest_and_no_redacted_text() {
        let with = |password: &str, port: u16| {
            let cluster =
                format!("routes: ['nats://r:{password}@h:1'], authorization {{ user: r, password: [a, $P] }}");
            load(&format!("P: {password}, port: {port}, cluster {{ {cluster} }}")).unwrap()
        };
        assert_eq!(with("s3cret", 1).digest, with("12345", 1).digest);
        assert_ne!(with("s3cret", 1).digest, with("s3cret", 2).digest);
        let loaded = with("s3cret", 1);
        assert!(!format!("{loaded:?}").contains("s3cret"));
        assert_eq!(loaded.own_settings[0].0, "the list in cluster.authorization.password");
    }
}
