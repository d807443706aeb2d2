//! The attribute `omit_empty` of the crate `go-json`. Rust requires a crate of its own for it.

use proc_macro::{Delimiter, Group, TokenStream, TokenTree};

/// Leaves the empty fields of a struct out of its JSON, as Go's `omitempty` does: `None`, zero, `false`, and texts, lists and
/// maps without content.
///
/// It adds serde's `skip_serializing_if` to each field, so it goes before `#[derive(Serialize)]`. Fields marked `#[always]` or
/// `#[serde(flatten)]` are always written.
#[proc_macro_attribute]
pub fn omit_empty(_arguments: TokenStream, item: TokenStream) -> TokenStream {
    let mut item: Vec<TokenTree> = item.into_iter().collect();
    match item.last_mut() {
        Some(TokenTree::Group(body)) if body.delimiter() == Delimiter::Brace => {
            let fields = split_fields(body.stream()).into_iter().map(annotate);
            let mut annotated = Group::new(Delimiter::Brace, fields.collect());
            annotated.set_span(body.span());
            *body = annotated;
            item.into_iter().collect()
        }
        _ => code(r#"compile_error!("omit_empty needs a struct with named fields");"#),
    }
}

/// Returns the tokens of each field, with its attributes and its comma.
fn split_fields(body: TokenStream) -> Vec<Vec<TokenTree>> {
    let mut fields = Vec::new();
    let mut field = Vec::new();
    // Angle brackets are not groups, so the comma of `BTreeMap<K, V>` is among the tokens.
    let mut open_angles = 0;
    for token in body {
        open_angles += i32::from(is_sign(&token, '<')) - i32::from(is_sign(&token, '>'));
        let is_end = open_angles == 0 && is_sign(&token, ',');
        field.push(token);
        if is_end {
            fields.push(std::mem::take(&mut field));
        }
    }
    if !field.is_empty() {
        fields.push(field);
    }
    fields
}

fn annotate(field: Vec<TokenTree>) -> TokenStream {
    let mut out = TokenStream::new();
    let mut is_always = false;
    let mut rest = field.as_slice();
    while let [hash, attribute @ TokenTree::Group(content), after @ ..] = rest
        && is_sign(hash, '#')
    {
        let content = content.stream().to_string();
        is_always |= content == "always" || content == "serde(flatten)";
        if content != "always" {
            out.extend([hash.clone(), attribute.clone()]);
        }
        rest = after;
    }
    if !is_always {
        let kind = rest.iter().skip_while(|token| !is_sign(token, ':')).nth(1).map(TokenTree::to_string);
        // A comparison with the default would also compile the comparison of the elements into the program.
        let test = match kind.as_deref() {
            Some("Option") => "Option::is_none".to_owned(),
            Some(collection @ ("String" | "Vec" | "BTreeMap" | "BTreeSet")) => format!("{collection}::is_empty"),
            _ => "go_json::is_empty".to_owned(),
        };
        out.extend(code(&format!("#[serde(skip_serializing_if = \"{test}\")]")));
    }
    out.extend(rest.iter().cloned());
    out
}

fn is_sign(token: &TokenTree, sign: char) -> bool {
    matches!(token, TokenTree::Punct(found) if found.as_char() == sign)
}

fn code(text: &str) -> TokenStream {
    text.parse().expect("the text is Rust")
}
