//! Enumerations whose values are words in JSON.

/// Declares an enumeration whose values are words on the wire.
///
/// `$refusal` makes the error text of a JSON text that is none of the words.
macro_rules! words {
    (
        $(#[$outer:meta])*
        $name:ident, $refusal:expr, $(any_case: $any_case:literal,)? $(also $also:literal,)?
        { $(#[$first_doc:meta])* $first:ident = $first_word:literal, $($(#[$doc:meta])* $variant:ident = $word:literal,)* }
    ) => {
        $(#[$outer])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $name {
            $(#[$first_doc])*
            #[default]
            $first,
            $($(#[$doc])* $variant,)*
        }

        impl $name {
            /// Every value, the default first.
            pub const ALL: &[Self] = &[Self::$first, $(Self::$variant,)*];

            /// Their words on the wire.
            pub const WORDS: &[&str] = &[$first_word, $($word,)*];

            /// The word on the wire.
            pub const fn as_str(self) -> &'static str {
                match self {
                    Self::$first => $first_word,
                    $(Self::$variant => $word,)*
                }
            }

            /// The value that a word stands for.
            pub fn from_word(word: &str) -> Option<Self> {
                match word {
                    $first_word $(| $also)? => Some(Self::$first),
                    $($word => Some(Self::$variant),)*
                    _ => None,
                }
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                out.write_str(self.as_str())
            }
        }

        impl serde::Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                to.serialize_str(self.as_str())
            }
        }

        impl go_json::raw_text::FromRawText for $name {
            fn from_raw_text(raw: &str) -> Result<Self, String> {
                let is_folded = false $(|| $any_case)?;
                let folded = if is_folded { raw.to_lowercase() } else { raw.to_owned() };
                let word = folded.strip_prefix('"').and_then(|folded| folded.strip_suffix('"'));
                let refusal: fn(&str) -> String = $refusal;
                word.and_then(Self::from_word).ok_or_else(|| refusal(raw))
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
                go_json::raw_text::deserialize(from)
            }
        }
    };
}

/// What the Go server says of a word that most enumerations don't know.
pub(crate) fn cannot_unmarshal(raw: &str) -> String {
    format!("can not unmarshal {}", go_json::go_quote(raw))
}

pub(crate) use words;
