//! A tree and things to an answer.

use std::borrow::Cow;
use std::cmp::Ordering;

use clock::Timestamp;
use serde_json::{Map, Number, Value};

use super::{Arithmetic, Choice, Comparison, ExpressionError, Node};

/// What a condition can see.
pub(super) struct Scope<'a> {
    pub(super) things: &'a [(&'a str, &'a Value)],
    /// What a predicate looks at.
    pub(super) element: Option<&'a Value>,
    pub(super) now: Timestamp,
}

/// Names that Go's structures have for fields whose JSON is called otherwise; others differ by case and underscores alone.
const GO_NAMES: [(&str, &str); 24] = [
    ("Msgs", "messages"),
    ("Consumers", "consumer_count"),
    ("FirstTime", "first_ts"),
    ("LastTime", "last_ts"),
    ("MaxMsgsPer", "max_msgs_per_subject"),
    ("Replicas", "num_replicas"),
    ("Duplicates", "duplicate_window"),
    ("RollupAllowed", "allow_rollup_hdrs"),
    ("DiscardNewPer", "discard_new_per_subject"),
    ("AllowAtomicPublish", "allow_atomic"),
    ("AllowBatchPublish", "allow_batched"),
    ("TimeStamp", "ts"),
    ("Stream", "stream_name"),
    ("Stream", "stream_seq"),
    ("Consumer", "consumer_seq"),
    ("Last", "last_active"),
    ("Durable", "durable_name"),
    ("Heartbeat", "idle_heartbeat"),
    ("RateLimit", "rate_limit_bps"),
    ("SampleFrequency", "sample_freq"),
    ("MemoryStorage", "mem_storage"),
    ("PinnedTTL", "priority_timeout"),
    ("Pending", "pending_bytes"),
    ("NumSubs", "subscriptions"),
];

/// Says what a part of a condition is.
pub(super) fn evaluate<'a>(node: &Node, scope: &Scope<'a>) -> Result<Cow<'a, Value>, ExpressionError> {
    let answer = match node {
        Node::Value(value) => value.clone(),
        Node::List(items) => {
            let items = items.iter().map(|item| evaluate(item, scope).map(Cow::into_owned));
            Value::Array(items.collect::<Result<_, _>>()?)
        }
        Node::Name(name) => return thing(name, scope).map(Cow::Borrowed),
        Node::Element => {
            let element = scope.element.ok_or_else(|| mismatch("'#' and '.name' can only be used in predicates"))?;
            return Ok(Cow::Borrowed(element));
        }
        Node::Member(whole, index) => return member(evaluate(whole, scope)?, &*evaluate(index, scope)?),
        Node::Not(inner) => Value::Bool(!truth(&*evaluate(inner, scope)?)?),
        Node::Negative(inner) => arithmetic(Arithmetic::Subtract, &Value::from(0), &*evaluate(inner, scope)?)?,
        Node::Matches(text, regex) => Value::Bool(regex.is_match(text_of(&*evaluate(text, scope)?)?)),
        Node::If(condition, yes, no) => {
            return evaluate(if truth(&*evaluate(condition, scope)?)? { yes } else { no }, scope);
        }
        Node::Call(function, arguments) => return function.call(arguments, scope),
        Node::Choose(how, left, right) => {
            let left = evaluate(left, scope)?;
            let is_settled = match how {
                Choice::Or => truth(&left)?,
                Choice::And => !truth(&left)?,
                Choice::Otherwise => !left.is_null(),
            };
            return if is_settled { Ok(left) } else { evaluate(right, scope) };
        }
        Node::Compare(how, left, right) => {
            Value::Bool(compare(*how, &*evaluate(left, scope)?, &*evaluate(right, scope)?)?)
        }
        Node::Compute(how, left, right) => arithmetic(*how, &*evaluate(left, scope)?, &*evaluate(right, scope)?)?,
    };
    Ok(Cow::Owned(answer))
}

/// An error about values.
pub(super) fn mismatch(problem: impl Into<String>) -> ExpressionError {
    ExpressionError::Mismatch(problem.into())
}

fn thing<'a>(name: &str, scope: &Scope<'a>) -> Result<&'a Value, ExpressionError> {
    scope.things.iter().find(|(known, _)| *known == name).map(|(_, value)| *value).ok_or_else(|| {
        let known: Vec<&str> = scope.things.iter().map(|(known, _)| *known).collect();
        ExpressionError::NameUnknown { name: name.to_owned(), known: known.join(", ") }
    })
}

/// A field or an element; one that is not there is nothing.
fn member<'a>(whole: Cow<'a, Value>, index: &Value) -> Result<Cow<'a, Value>, ExpressionError> {
    let is_fitting = match (&*whole, index) {
        (Value::Null, _) | (Value::Object(_), Value::String(_)) => true,
        (Value::Array(_), index) => index.is_i64(),
        _ => false,
    };
    if !is_fitting {
        return Err(mismatch(format!("{whole} has no field {index}")));
    }
    let found = match whole {
        Cow::Borrowed(whole) => find(whole, index).map(Cow::Borrowed),
        Cow::Owned(whole) => find(&whole, index).cloned().map(Cow::Owned),
    };
    Ok(found.unwrap_or(Cow::Owned(Value::Null)))
}

fn find<'a>(whole: &'a Value, index: &Value) -> Option<&'a Value> {
    match (whole, index) {
        (Value::Object(fields), Value::String(name)) => fields.get(name).or_else(|| find_by_go_name(fields, name)),
        (Value::Array(items), index) => {
            let index = index.as_i64()?;
            let from_end = usize::try_from(index.unsigned_abs()).ok()?;
            let place = if index < 0 { items.len().checked_sub(from_end)? } else { from_end };
            items.get(place)
        }
        _ => None,
    }
}

/// A field by the name that it has in Go's structures, which begins with a capital letter.
fn find_by_go_name<'a>(fields: &'a Map<String, Value>, name: &str) -> Option<&'a Value> {
    if !name.starts_with(|c: char| c.is_ascii_uppercase()) {
        return None;
    }
    let renamed = || GO_NAMES.iter().filter(|(go, _)| *go == name).find_map(|(_, json)| fields.get(*json));
    let is_alike = |field: &str| field.chars().filter(|c| *c != '_').eq(name.chars().map(|c| c.to_ascii_lowercase()));
    fields.iter().find(|(field, _)| is_alike(field)).map(|(_, value)| value).or_else(renamed)
}

pub(super) fn truth(value: &Value) -> Result<bool, ExpressionError> {
    let nothing = value.is_null().then_some(false);
    value.as_bool().or(nothing).ok_or_else(|| mismatch(format!("{value} is neither true nor false")))
}

fn text_of(value: &Value) -> Result<&str, ExpressionError> {
    let nothing = value.is_null().then_some("");
    value.as_str().or(nothing).ok_or_else(|| mismatch(format!("{value} is not a string")))
}

fn compare(how: Comparison, left: &Value, right: &Value) -> Result<bool, ExpressionError> {
    Ok(match how {
        Comparison::Equal => are_equal(left, right),
        Comparison::Unequal => !are_equal(left, right),
        Comparison::Less => order(left, right)?.is_lt(),
        Comparison::LessOrEqual => order(left, right)?.is_le(),
        Comparison::Greater => order(left, right)?.is_gt(),
        Comparison::GreaterOrEqual => order(left, right)?.is_ge(),
        Comparison::Contains => text_of(left)?.contains(text_of(right)?),
        Comparison::StartsWith => text_of(left)?.starts_with(text_of(right)?),
        Comparison::EndsWith => text_of(left)?.ends_with(text_of(right)?),
        Comparison::In => contains(right, left)?,
    })
}

/// Whether something is in a list, or a field of an object.
fn contains(whole: &Value, part: &Value) -> Result<bool, ExpressionError> {
    if let Some(fields) = whole.as_object() {
        return Ok(fields.contains_key(text_of(part)?));
    }
    Ok(items_of(whole)?.iter().any(|item| are_equal(item, part)))
}

/// The elements of a list.
pub(super) fn items_of(list: &Value) -> Result<&[Value], ExpressionError> {
    let nothing: Option<&[Value]> = list.is_null().then_some(&[]);
    list.as_array().map(Vec::as_slice).or(nothing).ok_or_else(|| mismatch(format!("{list} is not a list")))
}

/// Nothing equals what is empty, since servers leave out empty fields.
fn are_equal(left: &Value, right: &Value) -> bool {
    match (left, right) {
        (Value::Null, other) | (other, Value::Null) => match other {
            Value::Null => true,
            Value::Bool(is_so) => !is_so,
            Value::Number(number) => number.as_f64() == Some(0.0),
            Value::String(text) => text.is_empty(),
            Value::Array(items) => items.is_empty(),
            Value::Object(fields) => fields.is_empty(),
        },
        (Value::Number(left), Value::Number(right)) => order_numbers(left, right).is_some_and(Ordering::is_eq),
        (left, right) => left == right,
    }
}

fn order(left: &Value, right: &Value) -> Result<Ordering, ExpressionError> {
    let zero = Number::from(0);
    let order = match (left, right) {
        (Value::Number(left), Value::Number(right)) => order_numbers(left, right),
        (Value::Number(left), Value::Null) => order_numbers(left, &zero),
        (Value::Null, Value::Number(right)) => order_numbers(&zero, right),
        (Value::String(left), Value::String(right)) => Some(left.cmp(right)),
        _ => None,
    };
    order.ok_or_else(|| mismatch(format!("cannot compare {left} with {right}")))
}

/// Whole numbers are compared exactly.
fn order_numbers(left: &Number, right: &Number) -> Option<Ordering> {
    match (left.as_i128(), right.as_i128()) {
        (Some(left), Some(right)) => Some(left.cmp(&right)),
        _ => left.as_f64()?.partial_cmp(&right.as_f64()?),
    }
}

/// Adds and the like; `+` joins texts, too.
pub(super) fn arithmetic(how: Arithmetic, left: &Value, right: &Value) -> Result<Value, ExpressionError> {
    if let (Arithmetic::Add, Value::String(left), Value::String(right)) = (how, left, right) {
        return Ok(Value::String(format!("{left}{right}")));
    }
    let number = |value: &Value| {
        let nothing = value.is_null().then(|| Number::from(0));
        value.as_number().cloned().or(nothing).ok_or_else(|| mismatch(format!("{value} is not a number")))
    };
    let left = number(left)?;
    let right = number(right)?;
    let is_division = matches!(how, Arithmetic::Divide | Arithmetic::Remainder);
    if is_division && right.as_f64() == Some(0.0) {
        return Err(mismatch(format!("cannot divide {left} by 0")));
    }
    if let Some(whole) = left.as_i128().zip(right.as_i128()).and_then(|(left, right)| whole(how, left, right)) {
        return Ok(Value::Number(whole));
    }
    let left = left.as_f64().unwrap_or(f64::NAN);
    let right = right.as_f64().unwrap_or(f64::NAN);
    let result = match how {
        Arithmetic::Add => left + right,
        Arithmetic::Subtract => left - right,
        Arithmetic::Multiply => left * right,
        Arithmetic::Divide => left / right,
        Arithmetic::Remainder => left % right,
        Arithmetic::Power => left.powf(right),
    };
    Number::from_f64(result).map(Value::Number).ok_or_else(|| mismatch("the result is not a finite number"))
}

/// The exact result, where it is a whole number that JSON can hold.
fn whole(how: Arithmetic, left: i128, right: i128) -> Option<Number> {
    let result = match how {
        Arithmetic::Add => left.checked_add(right),
        Arithmetic::Subtract => left.checked_sub(right),
        Arithmetic::Multiply => left.checked_mul(right),
        Arithmetic::Remainder => left.checked_rem(right),
        Arithmetic::Divide | Arithmetic::Power => None,
    };
    result.and_then(Number::from_i128)
}
