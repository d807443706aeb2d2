//! The JSON of CONNECT.

use std::fmt;

use go_json::Target::{Flag, Number, Text};

use crate::error::Error;

/// What a client says of itself in CONNECT.
///
/// Unset flags keep their value from before, so that a second CONNECT changes only what it names. Before the first one,
/// a client counts as verbose, pedantic and echoing.
#[derive(Clone, PartialEq, Eq)]
pub struct ConnectOptions {
    /// Wants its own messages back.
    pub echo: bool,
    /// Wants `+OK` after every operation.
    pub verbose: bool,
    /// Wants subjects checked when publishing.
    pub pedantic: bool,
    /// Says that it uses TLS.
    pub tls_required: bool,
    pub nkey: String,
    pub jwt: String,
    /// The signed nonce.
    pub sig: String,
    pub auth_token: String,
    pub user: String,
    pub pass: String,
    /// The name of the connection.
    pub name: String,
    pub lang: String,
    pub version: String,
    /// 0 for the original protocol, 1 if INFO may come at any time.
    pub protocol: i64,
    /// Only to be refused: clients may not name an account.
    pub account: String,
    /// Only to be refused, with `account`.
    pub new_account: bool,
    pub headers: bool,
    /// Wants to know when nobody listens to a request.
    pub no_responders: bool,
    /// The proxy's signature of the nonce.
    pub proxy_sig: String,
}

impl Default for ConnectOptions {
    fn default() -> Self {
        Self {
            echo: true,
            verbose: true,
            pedantic: true,
            tls_required: false,
            nkey: String::new(),
            jwt: String::new(),
            sig: String::new(),
            auth_token: String::new(),
            user: String::new(),
            pass: String::new(),
            name: String::new(),
            lang: String::new(),
            version: String::new(),
            protocol: 0,
            account: String::new(),
            new_account: false,
            headers: false,
            no_responders: false,
            proxy_sig: String::new(),
        }
    }
}

/// Credentials never show.
impl fmt::Debug for ConnectOptions {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("ConnectOptions")
            .field("name", &self.name)
            .field("lang", &self.lang)
            .field("version", &self.version)
            .field("protocol", &self.protocol)
            .finish_non_exhaustive()
    }
}

impl ConnectOptions {
    /// Takes over what `json` names; keys match in any case, the last of equal keys wins, null changes nothing.
    ///
    /// # Errors
    /// Text that is no JSON object, or a value of the wrong type. The error does not repeat the text, which contains secrets.
    pub fn update(&mut self, json: &[u8]) -> Result<(), Error> {
        // A text with a value of the wrong type changes nothing.
        let mut updated = self.clone();
        let fields = &mut [
            ("echo", Flag(&mut updated.echo)),
            ("verbose", Flag(&mut updated.verbose)),
            ("pedantic", Flag(&mut updated.pedantic)),
            ("tls_required", Flag(&mut updated.tls_required)),
            ("new_account", Flag(&mut updated.new_account)),
            ("headers", Flag(&mut updated.headers)),
            ("no_responders", Flag(&mut updated.no_responders)),
            ("nkey", Text(&mut updated.nkey)),
            ("jwt", Text(&mut updated.jwt)),
            ("sig", Text(&mut updated.sig)),
            ("auth_token", Text(&mut updated.auth_token)),
            ("user", Text(&mut updated.user)),
            ("pass", Text(&mut updated.pass)),
            ("name", Text(&mut updated.name)),
            ("lang", Text(&mut updated.lang)),
            ("version", Text(&mut updated.version)),
            ("account", Text(&mut updated.account)),
            ("proxy_sig", Text(&mut updated.proxy_sig)),
            ("protocol", Number(&mut updated.protocol)),
        ];
        go_json::update_fields(json, fields).map_err(|source| Error::BadJson { operation: "CONNECT", source })?;
        *self = updated;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_taken_over_in_any_case_and_the_rest_is_kept() {
        let mut options = ConnectOptions::default();
        options
            .update(br#"{"Verbose":false,"PEDANTIC":false,"user":"a","pass":null,"user":"b","lang":"x","unknown":[1]}"#)
            .expect("valid");
        assert!(!options.verbose && !options.pedantic && options.echo);
        assert_eq!((options.user.as_str(), options.pass.as_str()), ("b", ""));
        options.update(br#"{"echo":false,"protocol":1}"#).expect("valid");
        assert!(!options.echo && options.user == "b" && options.protocol == 1);
    }

    #[test]
    fn half_a_character_is_shown_as_such() {
        let mut options = ConnectOptions::default();
        let json = br#"{"name":"a\ud83d","user":"\ud83d\ude00","lang":"\ude00b","x":"\ud83d"}"#;
        options.update(json).expect("valid");
        assert_eq!((options.name.as_str(), options.user.as_str()), ("a\u{fffd}", "\u{1f600}"));
        assert_eq!(options.lang, "\u{fffd}b");
    }

    #[test]
    fn keys_count_in_the_order_of_their_coming_and_null_is_no_value() {
        let mut options = ConnectOptions::default();
        let json =
            br#"{"user":"a","USER":"b","pass":"p","pass":null,"us\u0065r":"c","a_key_that_is_much_longer":1e400}"#;
        options.update(json).expect("valid");
        assert_eq!((options.user.as_str(), options.pass.as_str()), ("c", "p"));
        options.update(b" null ").expect("nothing is told");
        assert_eq!(options.user, "c");
    }

    #[test]
    fn a_wrong_type_changes_nothing_and_is_not_repeated() {
        for (json, secret) in [
            (r#"{"user":"u","protocol":"sesame"}"#, "sesame"),
            (r#""sesame""#, "sesame"),
            (r#"{"user":"u","pass":4711}"#, "4711"),
            (r#"{"user":"u","pass":#sesame}"#, "#"),
        ] {
            let mut options = ConnectOptions::default();
            let error = options.update(json.as_bytes()).expect_err("of the wrong type");
            assert!(!format!("{error:?}").contains(secret), "{error:?}");
            assert!(options == ConnectOptions::default());
        }
    }

    #[test]
    fn what_is_no_json_or_of_the_wrong_type_is_refused() {
        for bad in
            ["", "{", "[]", "1", r#"{"verbose":1}"#, r#"{"user":1}"#, r#"{"protocol":"x"}"#, r#"{"protocol":1.5}"#]
        {
            assert!(ConnectOptions::default().update(bad.as_bytes()).is_err(), "{bad}");
        }
        let whole = r#"{"protocol":9223372036854775808}"#;
        assert!(ConnectOptions::default().update(whole.as_bytes()).is_err());
        assert!(ConnectOptions::default().update(br#"{"user":"u"} x"#).is_err());
        let deep = "[".repeat(100_000);
        assert!(ConnectOptions::default().update(deep.as_bytes()).is_err());
    }

    #[test]
    fn an_unknown_field_may_nest_to_any_depth() {
        for depth in [499, 500, 501, 100_000] {
            let nested = format!("{}1{}", "[".repeat(depth), "]".repeat(depth));
            let mut options = ConnectOptions::default();
            options.update(format!(r#"{{"x":{nested},"user":"u"}}"#).as_bytes()).expect("valid");
            assert_eq!(options.user, "u");
            assert!(options.update(format!(r#"{{"x":[{nested}}}"#).as_bytes()).is_err());
        }
    }

    #[test]
    fn a_text_cut_anywhere_changes_nothing() {
        let json = br#"{"user":"a\u00e9","pass":"b","verbose":false,"protocol":1,"name":null,"x":[{"y":1e3}]}"#;
        for cut in 0..json.len() {
            let mut options = ConnectOptions::default();
            assert!(options.update(&json[..cut]).is_err(), "cut at {cut}");
            assert!(options == ConnectOptions::default(), "cut at {cut}");
        }
    }

    #[test]
    fn credentials_are_not_printed() {
        let mut options = ConnectOptions::default();
        options
            .update(br#"{"user":"u","pass":"sesame","auth_token":"sesame","jwt":"sesame","sig":"sesame"}"#)
            .expect("valid");
        assert!(!format!("{options:?}").contains("sesame"));
    }
}
