//! The deserializer: it walks a text that is known to be valid JSON.
//!
//! Go continues after a value of the wrong kind or an unknown field, and reports the first of them at the end. So a [`Node`] notes
//! those in its [`Reading`] and hands out a default. Only times and the words of enumerations end the reading at once.

use std::borrow::Cow;
use std::cell::{Cell, OnceCell};
use std::iter::Enumerate;
use std::vec;

use serde::de::value::StrDeserializer;
use serde::de::{DeserializeSeed, MapAccess, SeqAccess, Visitor};
use serde::{Deserializer, forward_to_deserialize_any};

use crate::problem::{JsonProblem, Strictness};
use crate::quote::go_quote;
use crate::raw_text;
use crate::scan::{elements, members, unquote};
use crate::type_names::{Field, is_integer_type};

/// A field at the root that the type does not have.
#[derive(Clone, Copy)]
pub(crate) enum Beside {
    Nothing,
    Flag(&'static str),
    Skipped(&'static str),
}

impl Beside {
    fn is(self, key: &str) -> bool {
        match self {
            Self::Nothing => false,
            Self::Flag(name) | Self::Skipped(name) => name.eq_ignore_ascii_case(key),
        }
    }
}

/// What the nodes of one text share.
pub(crate) struct Reading {
    /// What errors call the type at the root.
    name: &'static str,
    pub(crate) strictness: Strictness,
    beside: Beside,
    /// The value of [`Beside::Flag`].
    flag: Cell<bool>,
    first_problem: OnceCell<JsonProblem>,
}

impl Reading {
    pub(crate) fn new(name: &'static str, strictness: Strictness, beside: Beside) -> Self {
        Self { name, strictness, beside, flag: Cell::new(false), first_problem: OnceCell::new() }
    }

    pub(crate) fn root<'a>(&'a self, raw: &'a str) -> Node<'a> {
        Node { raw, parent: None, step: Step::Root, reading: self }
    }

    pub(crate) fn flag(&self) -> bool {
        self.flag.get()
    }

    /// Returns the first problem that was noted.
    pub(crate) fn check(&self) -> Result<(), JsonProblem> {
        self.first_problem.get().cloned().map_or(Ok(()), Err)
    }

    fn note(&self, problem: impl FnOnce() -> String) {
        self.first_problem.get_or_init(|| JsonProblem::new(problem()));
    }
}

/// What a value is to its parent. Keys have their quotes and escapes.
#[derive(Clone, Copy)]
enum Step<'a> {
    Root,
    Element(usize),
    /// An entry of a map.
    Entry(&'a str),
    Field(Field),
    Beside(&'a str),
    Unknown(&'a str),
}

/// A value and its place in the text.
#[derive(Clone, Copy)]
pub(crate) struct Node<'a> {
    raw: &'a str,
    parent: Option<&'a Node<'a>>,
    step: Step<'a>,
    reading: &'a Reading,
}

impl<'a> Node<'a> {
    fn is_null(&self) -> bool {
        self.raw == "null"
    }

    fn child(&'a self, step: Step<'a>, raw: &'a str) -> Self {
        Self { raw, parent: Some(self), step, reading: self.reading }
    }

    /// The steps from the root, such as `sources.0.name`.
    fn path(&self) -> String {
        let step = match self.step {
            Step::Root => Cow::from(""),
            Step::Element(index) => index.to_string().into(),
            Step::Field(field) => field.name.into(),
            Step::Entry(key) | Step::Beside(key) | Step::Unknown(key) => unquote(key),
        };
        let before = self.parent.map(Self::path).unwrap_or_default();
        if before.is_empty() { step.into_owned() } else { format!("{before}.{step}") }
    }

    /// The innermost field that contains the value.
    fn field(&self) -> Field {
        if let Step::Field(field) = self.step { field } else { self.parent.map(Self::field).unwrap_or_default() }
    }

    fn note_mismatch(&self, go_type: &str) {
        self.reading.note(|| {
            let kind = match self.raw.as_bytes().first() {
                Some(b'"') => "string".to_owned(),
                Some(b'{') => "object".to_owned(),
                Some(b'[') => "array".to_owned(),
                Some(b't' | b'f') => "bool".to_owned(),
                // The number itself is shown only where a number was wanted.
                Some(_) | None if is_integer_type(go_type) => format!("number {}", self.raw),
                Some(_) | None => "number".to_owned(),
            };
            let path = self.path();
            let target = if path.is_empty() {
                "Go value".to_owned()
            } else if matches!(self.step, Step::Element(_)) {
                format!("{}.{path}", self.reading.name)
            } else {
                format!("Go struct field {}.{path}", self.reading.name)
            };
            format!("json: cannot unmarshal {kind} into {target} of type {go_type}")
        });
    }

    /// Whether the value starts with `opening`. If not, it must be `null`.
    fn opens_with(&self, opening: char, go_type: impl FnOnce() -> String) -> bool {
        let is_opened = self.raw.starts_with(opening);
        if !is_opened && !self.is_null() {
            self.note_mismatch(&go_type());
        }
        is_opened
    }

    fn scalar<T: std::str::FromStr + Default>(&self, go_type: impl FnOnce() -> &'static str) -> T {
        self.raw.parse().unwrap_or_else(|_| {
            if !self.is_null() {
                self.note_mismatch(go_type());
            }
            T::default()
        })
    }

    fn flag(&self) -> bool {
        self.scalar(|| "bool")
    }

    fn signed(&self) -> i64 {
        self.scalar(|| self.field().signed_type())
    }

    fn unsigned(&self) -> u64 {
        self.scalar(|| "uint64")
    }

    fn nanos(&self) -> i64 {
        self.scalar(|| "time.Duration")
    }

    fn text(&self) -> String {
        if self.opens_with('"', || "string".to_owned()) { unquote(self.raw).into_owned() } else { String::new() }
    }

    fn raw_time(&self) -> &str {
        if self.opens_with('"', || "time.Time".to_owned()) { self.raw } else { "null" }
    }

    fn elements(&'a self) -> Elements<'a> {
        let is_array = self.opens_with('[', || self.field().list_type().to_owned());
        let found = if is_array { elements(self.raw) } else { Vec::new() };
        Elements { parent: self, rest: found.into_iter().enumerate() }
    }

    fn entries(&'a self) -> Members<'a> {
        let mut found = Vec::new();
        if self.opens_with('{', || "map[string]string".to_owned()) {
            for (key, raw) in members(self.raw).unwrap_or_default() {
                found.push(self.child(Step::Entry(key), raw));
            }
        }
        Members { rest: found.into_iter(), value: None }
    }

    /// The members of an object as a struct sees them. Of those with the same field, only the last one counts.
    fn fields(&'a self, holder: &'static str, names: &'static [&'static str]) -> Members<'a> {
        let go_name = if self.parent.is_none() { self.reading.name } else { holder };
        let mut found = Vec::new();
        if self.opens_with('{', || format!("server.{go_name}")) {
            let mut seen = Vec::new();
            for (key, raw) in members(self.raw).unwrap_or_default().into_iter().rev() {
                let step = self.step_into_struct(key, holder, names);
                if let Step::Field(field) = step {
                    if seen.contains(&field.name) {
                        continue;
                    }
                    seen.push(field.name);
                }
                found.push(self.child(step, raw));
            }
            found.reverse();
        }
        Members { rest: found.into_iter(), value: None }
    }

    /// Finds a field by name, by preference in the same case.
    fn step_into_struct(&self, key: &'a str, holder: &'static str, names: &'static [&'static str]) -> Step<'a> {
        let wanted = unquote(key);
        if self.parent.is_none() && self.reading.beside.is(&wanted) {
            return Step::Beside(key);
        }
        let exact = names.iter().find(|name| **name == wanted);
        match exact.or_else(|| names.iter().find(|name| name.eq_ignore_ascii_case(&wanted))) {
            Some(name) => Step::Field(Field { holder, name }),
            None => Step::Unknown(key),
        }
    }
}

impl<'de> Deserializer<'de> for &Node<'_> {
    type Error = JsonProblem;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, JsonProblem> {
        match self.raw.as_bytes().first() {
            Some(b'{') => self.deserialize_map(visitor),
            Some(b'[') => self.deserialize_seq(visitor),
            Some(b'"') => self.deserialize_string(visitor),
            Some(b't' | b'f') => self.deserialize_bool(visitor),
            Some(b'n') | None => visitor.visit_unit(),
            Some(_) => match (self.raw.parse::<i64>(), self.raw.parse::<u64>()) {
                (Ok(number), _) => visitor.visit_i64(number),
                (Err(_), Ok(number)) => visitor.visit_u64(number),
                (Err(_), Err(_)) => visitor.visit_f64(self.raw.parse().unwrap_or_default()),
            },
        }
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, JsonProblem> {
        visitor.visit_bool(self.flag())
    }

    fn deserialize_i64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, JsonProblem> {
        visitor.visit_i64(self.signed())
    }

    fn deserialize_i32<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, JsonProblem> {
        visitor.visit_i32(self.scalar(|| "int32"))
    }

    fn deserialize_u64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, JsonProblem> {
        visitor.visit_u64(self.unsigned())
    }

    fn deserialize_u32<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, JsonProblem> {
        visitor.visit_u32(self.scalar(|| "uint32"))
    }

    fn deserialize_u16<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, JsonProblem> {
        visitor.visit_u16(self.scalar(|| "uint16"))
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, JsonProblem> {
        visitor.visit_string(self.text())
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, JsonProblem> {
        self.deserialize_string(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, JsonProblem> {
        if self.is_null() { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, JsonProblem> {
        match name {
            raw_text::NANOS_NAME => visitor.visit_i64(self.nanos()),
            raw_text::NAME => visitor.visit_str(self.raw),
            raw_text::TIME_NAME => visitor.visit_str(self.raw_time()),
            _ => visitor.visit_newtype_struct(self),
        }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, JsonProblem> {
        visitor.visit_seq(self.elements())
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, JsonProblem> {
        visitor.visit_map(self.entries())
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, JsonProblem> {
        visitor.visit_map(self.fields(name, fields))
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, JsonProblem> {
        visitor.visit_unit()
    }

    forward_to_deserialize_any! {
        i8 i16 i128 u8 u128 f32 f64 char bytes byte_buf unit unit_struct tuple tuple_struct enum identifier
    }
}

struct Elements<'a> {
    parent: &'a Node<'a>,
    rest: Enumerate<vec::IntoIter<&'a str>>,
}

impl<'de> SeqAccess<'de> for Elements<'_> {
    type Error = JsonProblem;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, JsonProblem> {
        let Some((index, raw)) = self.rest.next() else { return Ok(None) };
        Ok(Some(seed.deserialize(&self.parent.child(Step::Element(index), raw))?))
    }
}

/// The fields of a struct, or the entries of a map.
struct Members<'a> {
    rest: vec::IntoIter<Node<'a>>,
    value: Option<Node<'a>>,
}

impl<'a> Members<'a> {
    /// Skips what the type does not have only now, so that problems are noted in the order of the text.
    fn advance(&mut self) -> Option<Cow<'a, str>> {
        loop {
            let node = self.rest.next()?;
            let reading = node.reading;
            self.value = Some(node);
            match node.step {
                Step::Field(field) => return Some(field.name.into()),
                Step::Entry(key) => return Some(unquote(key)),
                Step::Beside(_) if matches!(reading.beside, Beside::Flag(_)) && !node.is_null() => {
                    reading.flag.set(node.flag());
                }
                Step::Unknown(key) if reading.strictness == Strictness::Strict => {
                    reading.note(|| format!("json: unknown field {}", go_quote(&unquote(key))));
                }
                Step::Beside(_) | Step::Unknown(_) | Step::Root | Step::Element(_) => {}
            }
        }
    }

    fn value(&self) -> Result<&Node<'a>, JsonProblem> {
        self.value.as_ref().ok_or_else(|| JsonProblem::new("a value was asked for before its key"))
    }
}

impl<'de> MapAccess<'de> for Members<'_> {
    type Error = JsonProblem;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, JsonProblem> {
        let Some(key) = self.advance() else { return Ok(None) };
        Ok(Some(seed.deserialize(StrDeserializer::<JsonProblem>::new(&key))?))
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, JsonProblem> {
        seed.deserialize(self.value()?)
    }
}
