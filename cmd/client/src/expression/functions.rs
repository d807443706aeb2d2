//! The functions of conditions.

use std::borrow::Cow;

use serde_json::Value;

use super::evaluate::{Scope, arithmetic, evaluate, items_of, mismatch, truth};
use super::{Arithmetic, ExpressionError, Node};

/// A function that a condition may call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Function {
    /// The time, in nanoseconds since 1970.
    Now,
    /// Something about one value.
    Value(ValueFunction),
    /// Something about the elements of a list that meet a predicate.
    List(ListFunction),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ValueFunction {
    Len,
    Lower,
    Upper,
    Int,
    Float,
    Text,
    Keys,
    Values,
    Sum,
    /// A time as [`Function::Now`] gives it.
    Date,
    /// A span in nanoseconds.
    Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ListFunction {
    Any,
    All,
    None,
    One,
    Count,
    Filter,
    Map,
}

/// The functions by name.
const FUNCTIONS: [(&str, Function); 19] = [
    ("now", Function::Now),
    ("len", Function::Value(ValueFunction::Len)),
    ("lower", Function::Value(ValueFunction::Lower)),
    ("upper", Function::Value(ValueFunction::Upper)),
    ("int", Function::Value(ValueFunction::Int)),
    ("float", Function::Value(ValueFunction::Float)),
    ("string", Function::Value(ValueFunction::Text)),
    ("keys", Function::Value(ValueFunction::Keys)),
    ("values", Function::Value(ValueFunction::Values)),
    ("sum", Function::Value(ValueFunction::Sum)),
    ("date", Function::Value(ValueFunction::Date)),
    ("duration", Function::Value(ValueFunction::Duration)),
    ("any", Function::List(ListFunction::Any)),
    ("all", Function::List(ListFunction::All)),
    ("none", Function::List(ListFunction::None)),
    ("one", Function::List(ListFunction::One)),
    ("count", Function::List(ListFunction::Count)),
    ("filter", Function::List(ListFunction::Filter)),
    ("map", Function::List(ListFunction::Map)),
];

impl Function {
    pub(super) fn of(name: &str) -> Option<Self> {
        FUNCTIONS.iter().find(|(known, _)| *known == name).map(|(_, function)| *function)
    }

    /// All names, for people.
    pub(super) fn names() -> String {
        FUNCTIONS.map(|(name, _)| name).join(", ")
    }

    /// How many arguments it takes.
    pub(super) fn arity(self) -> usize {
        match self {
            Self::Now => 0,
            Self::Value(_) => 1,
            Self::List(_) => 2,
        }
    }

    /// Calls it; the parser has counted the arguments.
    pub(super) fn call<'a>(self, arguments: &[Node], scope: &Scope<'a>) -> Result<Cow<'a, Value>, ExpressionError> {
        let answer = match (self, arguments) {
            (Self::Value(function), [value]) => function.call(&*evaluate(value, scope)?)?,
            (Self::List(function), [list, predicate]) => function.call(&*evaluate(list, scope)?, predicate, scope)?,
            _ => Value::from(scope.now.nanos()),
        };
        Ok(Cow::Owned(answer))
    }
}

impl ValueFunction {
    fn call(self, value: &Value) -> Result<Value, ExpressionError> {
        let text = value.as_str();
        let fields = value.as_object();
        let answer = match self {
            Self::Len => match (text, fields) {
                (Some(text), _) => Some(Value::from(text.chars().count())),
                (None, Some(fields)) => Some(Value::from(fields.len())),
                (None, None) => Some(Value::from(items_of(value)?.len())),
            },
            Self::Lower => text.map(|text| Value::from(text.to_lowercase())),
            Self::Upper => text.map(|text| Value::from(text.to_uppercase())),
            Self::Int => text.and_then(|text| text.parse::<i64>().ok()).or(value.as_i64()).map(Value::from),
            Self::Float => text.and_then(|text| text.parse::<f64>().ok()).or(value.as_f64()).map(Value::from),
            Self::Text => Some(Value::from(text.map_or_else(|| value.to_string(), str::to_owned))),
            Self::Keys => fields.map(|fields| fields.keys().cloned().map(Value::from).collect()),
            Self::Values => fields.map(|fields| fields.values().cloned().collect()),
            Self::Sum => {
                let add = |sum: Value, item: &Value| arithmetic(Arithmetic::Add, &sum, item);
                Some(items_of(value)?.iter().try_fold(Value::from(0), add)?)
            }
            Self::Date => text.and_then(clock::Timestamp::parse).map(|time| Value::from(time.nanos())),
            Self::Duration => {
                let nanos = text.and_then(clock::parse_duration).map(|span| span.as_nanos());
                nanos.and_then(|nanos| u64::try_from(nanos).ok()).map(Value::from)
            }
        };
        answer.ok_or_else(|| {
            let is_self = |(_, function): &&(&str, Function)| *function == Function::Value(self);
            let name = FUNCTIONS.iter().find(is_self).map_or("this", |(name, _)| name);
            mismatch(format!("{name} does not accept {value}"))
        })
    }
}

impl ListFunction {
    fn call(self, list: &Value, predicate: &Node, scope: &Scope<'_>) -> Result<Value, ExpressionError> {
        let items = items_of(list)?;
        let say = |item| evaluate(predicate, &Scope { things: scope.things, element: Some(item), now: scope.now });
        if self == Self::Map {
            return items.iter().map(|item| say(item).map(Cow::into_owned)).collect();
        }
        let mut chosen = Vec::new();
        for item in items {
            if truth(&*say(item)?)? {
                chosen.push(item.clone());
            }
        }
        let met = chosen.len();
        Ok(match self {
            Self::Any => Value::from(met > 0),
            Self::All => Value::from(met == items.len()),
            Self::None => Value::from(met == 0),
            Self::One => Value::from(met == 1),
            Self::Count | Self::Map => Value::from(met),
            Self::Filter => Value::Array(chosen),
        })
    }
}
