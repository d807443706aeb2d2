//! A question before a change.

/// What a user is asked before something is changed.
///
/// Texts are questions that both tools ask.
#[derive(Clone, Debug)]
pub struct Question {
    pub(crate) text: String,
    /// Whether the official tool asks, too.
    pub(crate) is_official: bool,
}

impl Question {
    /// A question that the official tool does not ask: its scripts give no `--force` there.
    pub fn of_ours(text: impl Into<String>) -> Self {
        Self { text: text.into(), is_official: false }
    }

    /// The same question, which the official tool does not ask in this case.
    #[must_use]
    pub fn only_ours(self) -> Self {
        Self { is_official: false, ..self }
    }
}

impl<T: AsRef<str> + ?Sized> From<&T> for Question {
    fn from(text: &T) -> Self {
        Self { text: text.as_ref().to_owned(), is_official: true }
    }
}
