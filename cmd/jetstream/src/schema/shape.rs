//! Shapes of JSON, learned from the types that read it.
//!
//! A type tells a deserializer what it wants, field by field. [`Shape::of`] listens to that: it offers each value the
//! simplest text, number or list that is wanted and writes down what it was asked for. The words of enumerations come from
//! the table of settings.

use cmd_base::settings;
use jetstream_api::json::raw_text;
use jetstream_api::request::ConsumerAction;
use serde::de::value::{Error, StrDeserializer};
use serde::de::{DeserializeOwned, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};
use serde::forward_to_deserialize_any;
use serde_json::{Map, Value, json};

/// A text that is valid wherever a text is wanted: as a name, a subject and in base64.
const TEXT: &str = "AAAA";
const TIME: &str = "\"2024-01-01T00:00:00Z\"";

/// What a JSON value looks like.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Shape {
    #[default]
    Any,
    Bool,
    /// A whole number in these bounds.
    Integer {
        min: i64,
        max: u64,
    },
    Text,
    /// RFC 3339.
    Time,
    /// Whole nanoseconds.
    Nanos,
    /// One of some words.
    Word(Vec<&'static str>),
    List(Box<Shape>),
    /// Any names, all values alike.
    Map(Box<Shape>),
    Object(Vec<(String, Shape)>),
}

impl Shape {
    /// The shape of what `T` reads; every field may be left out. It is [`Shape::Any`] if `T` has rejected what it was offered.
    pub(super) fn of<T: DeserializeOwned>() -> Self {
        let mut listener = Listener::default();
        T::deserialize(&mut listener).map_or(Self::Any, |_| listener.shape)
    }

    /// The shape as JSON Schema; objects refuse other fields when `is_closed`.
    pub(super) fn to_schema(&self, is_closed: bool) -> Value {
        match self {
            Self::Any => json!({}),
            Self::Bool => json!({ "type": "boolean" }),
            Self::Integer { min, max } => json!({ "type": "integer", "minimum": min, "maximum": max }),
            Self::Text => json!({ "type": "string" }),
            Self::Time => json!({ "type": "string", "format": "date-time" }),
            Self::Nanos => json!({
                "type": "integer", "minimum": i64::MIN, "maximum": i64::MAX, "description": "nanoseconds",
            }),
            Self::Word(words) => json!({ "type": "string", "enum": words }),
            Self::List(items) => json!({ "type": ["array", "null"], "items": items.to_schema(is_closed) }),
            Self::Map(values) => json!({
                "type": ["object", "null"], "additionalProperties": values.to_schema(is_closed),
            }),
            Self::Object(fields) => {
                let fields = fields.iter().map(|(name, shape)| (name.clone(), shape.to_schema(is_closed)));
                let mut schema = json!({ "type": "object", "properties": fields.collect::<Map<_, _>>() });
                if is_closed {
                    schema["additionalProperties"] = Value::Bool(false);
                }
                schema
            }
        }
    }
}

/// The words of a field, in the order in which schemas list them.
fn words(field: &str) -> Vec<&'static str> {
    let mut words = settings::words(field).to_vec();
    match field {
        "action" => words.extend(ConsumerAction::WORDS),
        "deliver_policy" => words.sort_by_key(|word| *word != "new"),
        // Servers accept it for "default".
        "persist_mode" => words.push(""),
        _ => {}
    }
    words
}

/// Offers one value and notes what was wanted.
#[derive(Default)]
struct Listener {
    /// The field that has the value.
    field: &'static str,
    shape: Shape,
}

impl<'de> Deserializer<'de> for &mut Listener {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.shape = Shape::Bool;
        visitor.visit_bool(true)
    }

    fn deserialize_i32<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.shape = Shape::Integer { min: i32::MIN.into(), max: i32::MAX.unsigned_abs().into() };
        visitor.visit_i32(1)
    }

    fn deserialize_i64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.shape = Shape::Integer { min: i64::MIN, max: i64::MAX.unsigned_abs() };
        visitor.visit_i64(1)
    }

    fn deserialize_u16<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.shape = Shape::Integer { min: 0, max: u16::MAX.into() };
        visitor.visit_u16(1)
    }

    fn deserialize_u32<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.shape = Shape::Integer { min: 0, max: u32::MAX.into() };
        visitor.visit_u32(1)
    }

    fn deserialize_u64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.shape = Shape::Integer { min: 0, max: u64::MAX };
        visitor.visit_u64(1)
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.shape = Shape::Text;
        visitor.visit_str(TEXT)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_some(self)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, name: &'static str, visitor: V) -> Result<V::Value, Error> {
        match name {
            raw_text::NANOS_NAME => {
                self.shape = Shape::Nanos;
                visitor.visit_i64(1)
            }
            raw_text::TIME_NAME => {
                self.shape = Shape::Time;
                visitor.visit_str(TIME)
            }
            raw_text::NAME => {
                let words = words(self.field);
                let offered = Value::from(words.first().copied()).to_string();
                self.shape = Shape::Word(words);
                visitor.visit_str(&offered)
            }
            _ => visitor.visit_newtype_struct(self),
        }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let mut parts = Parts::named(&["*"]);
        let list = visitor.visit_seq(&mut parts)?;
        self.shape = Shape::List(parts.into_only());
        Ok(list)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let mut parts = Parts::named(&["*"]);
        let map = visitor.visit_map(&mut parts)?;
        self.shape = Shape::Map(parts.into_only());
        Ok(map)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        names: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let mut parts = Parts::named(names);
        let object = visitor.visit_map(&mut parts)?;
        self.shape = Shape::Object(parts.shapes);
        Ok(object)
    }

    // No type of the API asks for these. One that does fails the test of the catalogue.
    forward_to_deserialize_any! {
        i8 i16 i128 u8 u128 f32 f64 char str bytes byte_buf unit unit_struct tuple tuple_struct enum identifier ignored_any
    }
}

/// Offers each field of a struct, or one item of a list or map.
struct Parts {
    names: &'static [&'static str],
    shapes: Vec<(String, Shape)>,
}

impl Parts {
    fn named(names: &'static [&'static str]) -> Self {
        Self { names, shapes: Vec::new() }
    }

    fn next_name(&self) -> Option<&'static str> {
        self.names.get(self.shapes.len()).copied()
    }

    fn into_only(mut self) -> Box<Shape> {
        Box::new(self.shapes.pop().map(|(_, shape)| shape).unwrap_or_default())
    }
}

impl<'de> SeqAccess<'de> for Parts {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        self.next_name().map(|_| self.next_value_seed(seed)).transpose()
    }
}

impl<'de> MapAccess<'de> for Parts {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        self.next_name().map(|name| seed.deserialize(StrDeserializer::new(name))).transpose()
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Error> {
        let mut listener = Listener { field: self.next_name().unwrap_or_default(), shape: Shape::Any };
        let value = seed.deserialize(&mut listener)?;
        self.shapes.push((listener.field.to_owned(), listener.shape));
        Ok(value)
    }
}
