//! Parts of a file to values: variables are looked up, included files are merged.

use crate::error::{Error, ErrorKind};
use crate::include::Session;
use crate::limits::{ENVIRONMENT_DEPTH_MAX, NESTING_MAX};
use crate::parser;
use crate::position::Position;
use crate::syntax::{Element, Include, Item, Node, NodeKind, Scalar, ScalarKind};
use crate::value::{ConfEntry, Map, Source, Value, ValueKind};

/// Key under which the content of an environment variable is parsed.
const ENVIRONMENT_KEY: &str = "value";

/// Evaluates the parts of one file.
pub(crate) fn evaluate(items: Vec<Item>, session: &mut Session<'_>) -> Result<Map, Error> {
    Evaluator { session, scopes: Vec::new(), depth: 0 }.map(items)
}

struct Evaluator<'s, 'a> {
    session: &'s mut Session<'a>,
    /// The maps being filled, outermost first. A variable finds only what stands above its use.
    scopes: Vec<Map>,
    depth: usize,
}

impl Evaluator<'_, '_> {
    fn map(&mut self, items: Vec<Item>) -> Result<Map, Error> {
        self.scopes.push(Map::default());
        for item in items {
            match item {
                Item::Blank | Item::Comment(_) => {}
                Item::Pair(pair) => {
                    let value = self.value(pair.value)?;
                    self.define(ConfEntry {
                        key: pair.key.name,
                        key_position: pair.key.position,
                        value,
                        is_used_as_variable: false,
                    });
                }
                Item::Include(include) => self.include(&include)?,
            }
        }
        Ok(self.scopes.pop().unwrap_or_default())
    }

    fn define(&mut self, entry: ConfEntry) {
        if let Some(scope) = self.scopes.last_mut() {
            scope.insert(entry);
        }
    }

    fn include(&mut self, include: &Include) -> Result<(), Error> {
        let included = self.session.include(&include.path, &include.position)?;
        for entry in included.into_entries() {
            self.check_depth(entry.value.cost().depth, &include.position)?;
            self.define(entry);
        }
        Ok(())
    }

    fn value(&mut self, node: Node) -> Result<Value, Error> {
        let kind = match node.kind {
            NodeKind::Scalar(scalar) => return self.scalar(scalar, node.position),
            NodeKind::Array(elements) => {
                self.depth += 1;
                let mut values = Vec::new();
                for element in elements {
                    match element {
                        Element::Blank | Element::Comment(_) => {}
                        Element::Value(node) => values.push(self.value(node)?),
                    }
                }
                self.depth -= 1;
                ValueKind::Array(values)
            }
            NodeKind::Map(items) => {
                self.depth += 1;
                let map = self.map(items)?;
                self.depth -= 1;
                ValueKind::Map(map)
            }
        };
        Ok(Value { position: node.position, kind, source: Source::Place, written: None })
    }

    fn scalar(&mut self, scalar: Scalar, position: Position) -> Result<Value, Error> {
        let written = scalar.raw.clone();
        let kind = match scalar.kind {
            ScalarKind::Text(text) => return Ok(Value::of_text(position, text)),
            ScalarKind::Integer(number) => ValueKind::Integer { number, source: scalar.raw },
            ScalarKind::Float(number) => ValueKind::Float(number),
            ScalarKind::Bool(flag) => ValueKind::Bool(flag),
            ScalarKind::Time => ValueKind::Time(scalar.raw),
            ScalarKind::Variable(name) => return self.variable(&name, &position),
        };
        Ok(Value { position, kind, source: Source::Place, written: Some(written) })
    }

    /// The innermost definition above, else the environment.
    fn variable(&mut self, name: &str, position: &Position) -> Result<Value, Error> {
        for at in (0..self.scopes.len()).rev() {
            let Some(value) = self.scopes.get_mut(at).and_then(|scope| scope.use_variable(name)) else {
                continue;
            };
            let cost = value.cost();
            let mut value = value.clone();
            value.position = position.clone();
            if value.source == Source::Place {
                value.source = Source::Variable;
            }
            if !self.session.count_variable(cost.bytes) {
                return Err(Error::new(position.clone(), ErrorKind::VariablesTooLarge));
            }
            self.check_depth(cost.depth, position)?;
            return Ok(value);
        }
        self.environment(name, position)
    }

    fn environment(&mut self, name: &str, position: &Position) -> Result<Value, Error> {
        let fail = |kind| Err(Error::new(position.clone(), kind));
        if self.session.environment_stack.iter().any(|outer| outer == name) {
            return fail(ErrorKind::VariableCycle { name: name.to_owned() });
        }
        if self.session.environment_stack.len() >= ENVIRONMENT_DEPTH_MAX {
            return fail(ErrorKind::TooDeep);
        }
        let Some(content) = self.session.environment(name) else {
            if name.starts_with('{') {
                return fail(ErrorKind::BracedVariable);
            }
            return fail(ErrorKind::UnknownVariable { name: printable_name(name) });
        };
        if !self.session.count_variable(content.len()) {
            return fail(ErrorKind::VariablesTooLarge);
        }
        self.session.environment_stack.push(name.to_owned());
        let value = self.environment_value(&content, name, position);
        self.session.environment_stack.pop();
        value
    }

    /// Parses the content of an environment variable as if it stood after a key. What is not a value is text, since
    /// passwords can have any characters.
    fn environment_value(&mut self, content: &str, name: &str, position: &Position) -> Result<Value, Error> {
        let fail = |kind| Err(Error::new(position.clone(), kind));
        let text = || Value { source: Source::Environment, ..Value::of_text(position.clone(), content.trim()) };
        let items = match parser::parse(&position.file, format!("{ENVIRONMENT_KEY}={content}").as_bytes()) {
            Ok(items) if !items.iter().any(|item| matches!(item, Item::Include(_))) => items,
            Ok(_) | Err(_) => return Ok(text()),
        };
        let map = match evaluate(items, self.session) {
            Ok(map) => map,
            // The name of the missing variable may be a part of a password.
            Err(Error { kind: ErrorKind::UnknownVariable { .. } | ErrorKind::BracedVariable, .. }) => {
                return fail(ErrorKind::BadEnvironmentValue { name: name.to_owned() });
            }
            Err(error) => return fail(error.kind),
        };
        let Some(entry) = map.get(ENVIRONMENT_KEY) else { return Ok(text()) };
        self.check_depth(entry.value.cost().depth, position)?;
        let written = entry.value.written.clone().or_else(|| Some(content.trim().to_owned()));
        let kind = entry.value.kind.clone();
        Ok(Value { position: position.clone(), kind, source: Source::Environment, written })
    }

    fn check_depth(&self, added: usize, position: &Position) -> Result<(), Error> {
        if self.depth.saturating_add(added) > NESTING_MAX {
            return Err(Error::new(position.clone(), ErrorKind::TooDeep));
        }
        Ok(())
    }
}

/// A name for a message. What does not look like a name may be an unquoted secret.
fn printable_name(name: &str) -> String {
    let looks_like_a_name = name.len() <= 128
        && name.chars().next().is_some_and(|first| first.is_ascii_alphabetic() || first == '_')
        && name.chars().all(|other| other.is_ascii_alphanumeric() || matches!(other, '_' | '.' | '-'));
    if looks_like_a_name { name.to_owned() } else { "[hidden]".to_owned() }
}
