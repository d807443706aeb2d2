//! Saved contexts.

use client::Context;
use client::secret::Environment;
use serde::Serialize;

/// A context as it is used: secrets are shown, and paths are whole.
#[derive(Debug, Serialize)]
pub struct NamedContext {
    name: String,
    #[serde(flatten)]
    context: Context,
}

impl NamedContext {
    /// A context under its name.
    pub fn new(name: &str, context: &Context) -> Self {
        let mut context = context.clone();
        context.expand(&Environment);
        Self { name: name.to_owned(), context }
    }
}
