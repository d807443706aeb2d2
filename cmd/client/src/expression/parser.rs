//! Words to a tree.
//!
//! Source: expr, operators and their precedence.

use regex::RegexBuilder;
use serde_json::Value;

use super::functions::Function;
use super::lexer::{Placed, Word, words};
use super::{Arithmetic, Choice, Comparison, ExpressionError, Node};

/// How deep brackets, signs and choices may lie in each other.
const DEPTH_MAX: usize = 100;
/// The most words: two of them may make the tree a level deeper, and each level takes up to 6 KB of the stack.
const WORDS_MAX: usize = 300;
/// Memory that a pattern may need.
const PATTERN_SIZE_MAX: usize = 1 << 20;
/// How strongly `not` and `!` hold what follows, and how strongly a sign does.
const NOT_STRENGTH: u32 = 50;
const SIGN_STRENGTH: u32 = 90;

/// Reads a whole condition.
pub(super) fn parse(text: &str) -> Result<Node, ExpressionError> {
    let words = words(text)?;
    if let Some((column, _)) = words.get(WORDS_MAX) {
        return Err(ExpressionError::Syntax { column: *column, problem: "the condition is too long".to_owned() });
    }
    let mut parser = Parser { words, at: 0, end: text.chars().count() + 1, depth: 0 };
    let root = parser.choice()?;
    match parser.peek() {
        None => Ok(root),
        Some(Word::Sign("=")) => parser.fail("use '==' to compare, not '='"),
        Some(Word::Sign(sign)) => parser.fail(&format!("unexpected '{sign}'")),
        Some(Word::Value(_) | Word::Name(_)) => {
            parser.fail("unexpected second condition; join conditions with 'and' or 'or'")
        }
    }
}

struct Parser {
    words: Vec<Placed>,
    at: usize,
    /// Where a word that is missing at the end would stand.
    end: usize,
    depth: usize,
}

/// What stands between two values.
enum Joint {
    Choice(Choice),
    Comparison(Comparison),
    Arithmetic(Arithmetic),
    Matches,
}

impl Parser {
    fn peek(&self) -> Option<&Word> {
        self.words.get(self.at).map(|(_, word)| word)
    }

    fn column(&self) -> usize {
        self.words.get(self.at).map_or(self.end, |(column, _)| *column)
    }

    fn fail<T>(&self, problem: &str) -> Result<T, ExpressionError> {
        Err(ExpressionError::Syntax { column: self.column(), problem: problem.to_owned() })
    }

    /// Takes a sign if it comes next.
    fn takes(&mut self, sign: &str) -> bool {
        let is_next = matches!(self.peek(), Some(Word::Sign(next)) if *next == sign);
        self.at += usize::from(is_next);
        is_next
    }

    fn expect(&mut self, sign: &str) -> Result<(), ExpressionError> {
        if self.takes(sign) { Ok(()) } else { self.fail(&format!("missing '{sign}'")) }
    }

    /// Goes a level down, which only so many may.
    fn deeper(
        &mut self,
        read: impl FnOnce(&mut Self) -> Result<Node, ExpressionError>,
    ) -> Result<Node, ExpressionError> {
        if self.depth == DEPTH_MAX {
            return self.fail("the condition is nested too deeply");
        }
        self.depth += 1;
        let node = read(self)?;
        self.depth -= 1;
        Ok(node)
    }

    /// `a ? b : c`, or something simpler.
    fn choice(&mut self) -> Result<Node, ExpressionError> {
        let condition = self.deeper(|parser| parser.joined(0))?;
        if !self.takes("?") {
            return Ok(condition);
        }
        let yes = self.deeper(Self::choice)?;
        self.expect(":")?;
        let no = self.deeper(Self::choice)?;
        Ok(Node::If(Box::new(condition), Box::new(yes), Box::new(no)))
    }

    /// Values with operators between them that hold at least this strongly.
    fn joined(&mut self, least: u32) -> Result<Node, ExpressionError> {
        let mut left = self.signed()?;
        loop {
            let start = self.at;
            let is_negated = matches!(self.peek(), Some(Word::Name(name)) if name == "not");
            self.at += usize::from(is_negated);
            let Some((joint, strength)) = self.joint(is_negated).filter(|(_, strength)| *strength >= least) else {
                self.at = start;
                return Ok(left);
            };
            self.at += 1;
            let left_side = Box::new(left);
            // Powers are joined from the right.
            let next = if matches!(joint, Joint::Arithmetic(Arithmetic::Power)) { strength } else { strength + 1 };
            let joined = match joint {
                Joint::Matches => Node::Matches(left_side, self.pattern()?),
                Joint::Choice(how) => Node::Choose(how, left_side, self.right_side(next)?),
                Joint::Comparison(how) => Node::Compare(how, left_side, self.right_side(next)?),
                Joint::Arithmetic(how) => Node::Compute(how, left_side, self.right_side(next)?),
            };
            left = if is_negated { Node::Not(Box::new(joined)) } else { joined };
        }
    }

    fn right_side(&mut self, least: u32) -> Result<Box<Node>, ExpressionError> {
        self.deeper(|parser| parser.joined(least)).map(Box::new)
    }

    /// The operator that comes next, and how strongly it holds; behind `not` only those that are words.
    fn joint(&self, is_negated: bool) -> Option<(Joint, u32)> {
        let word = match self.peek()? {
            Word::Name(name) => name.as_str(),
            Word::Sign(sign) => sign,
            Word::Value(_) => return None,
        };
        let comparison = |how| Some((Joint::Comparison(how), 20));
        let arithmetic = |how, strength| Some((Joint::Arithmetic(how), strength));
        match word {
            "matches" => Some((Joint::Matches, 20)),
            "in" => comparison(Comparison::In),
            "contains" => comparison(Comparison::Contains),
            "startsWith" => comparison(Comparison::StartsWith),
            "endsWith" => comparison(Comparison::EndsWith),
            _ if is_negated => None,
            "or" | "||" => Some((Joint::Choice(Choice::Or), 10)),
            "and" | "&&" => Some((Joint::Choice(Choice::And), 15)),
            "??" => Some((Joint::Choice(Choice::Otherwise), 500)),
            "==" => comparison(Comparison::Equal),
            "!=" => comparison(Comparison::Unequal),
            "<" => comparison(Comparison::Less),
            "<=" => comparison(Comparison::LessOrEqual),
            ">" => comparison(Comparison::Greater),
            ">=" => comparison(Comparison::GreaterOrEqual),
            "+" => arithmetic(Arithmetic::Add, 30),
            "-" => arithmetic(Arithmetic::Subtract, 30),
            "*" => arithmetic(Arithmetic::Multiply, 60),
            "/" => arithmetic(Arithmetic::Divide, 60),
            "%" => arithmetic(Arithmetic::Remainder, 60),
            "**" | "^" => arithmetic(Arithmetic::Power, 100),
            _ => None,
        }
    }

    fn pattern(&mut self) -> Result<regex::Regex, ExpressionError> {
        let Some(Word::Value(Value::String(text))) = self.peek() else {
            return self.fail("'matches' needs a regular expression in quotes");
        };
        match RegexBuilder::new(text).size_limit(PATTERN_SIZE_MAX).build() {
            Ok(regex) => {
                self.at += 1;
                Ok(regex)
            }
            // The last of its lines names the reason.
            Err(error) => self
                .fail(&format!("not a regular expression: {}", error.to_string().lines().last().unwrap_or_default())),
        }
    }

    /// A value with what stands in front of it.
    fn signed(&mut self) -> Result<Node, ExpressionError> {
        let is_not = matches!(self.peek(), Some(Word::Name(name)) if name == "not");
        self.at += usize::from(is_not);
        if is_not || self.takes("!") {
            return Ok(Node::Not(Box::new(self.deeper(|parser| parser.joined(NOT_STRENGTH))?)));
        }
        if self.takes("-") {
            return Ok(Node::Negative(Box::new(self.deeper(|parser| parser.joined(SIGN_STRENGTH))?)));
        }
        self.takes("+");
        let value = self.value()?;
        self.members(value)
    }

    fn value(&mut self) -> Result<Node, ExpressionError> {
        if self.takes("(") {
            let inner = self.deeper(Self::choice)?;
            self.expect(")")?;
            return Ok(inner);
        }
        if self.takes("[") {
            return Ok(Node::List(self.list("]")?));
        }
        if self.takes("#") {
            return Ok(Node::Element);
        }
        // In a predicate `.name` is short for `#.name`.
        if matches!(self.peek(), Some(Word::Sign("."))) {
            return Ok(Node::Element);
        }
        match self.peek().cloned() {
            Some(Word::Value(value)) => {
                self.at += 1;
                Ok(Node::Value(value))
            }
            Some(Word::Name(name)) => self.named(name),
            Some(Word::Sign(sign)) => self.fail(&format!("unexpected '{sign}'")),
            None => self.fail("missing value"),
        }
    }

    /// A constant, a function's call or the name of a thing.
    fn named(&mut self, name: String) -> Result<Node, ExpressionError> {
        let start = self.at;
        self.at += 1;
        match name.as_str() {
            "true" => return Ok(Node::Value(Value::Bool(true))),
            "false" => return Ok(Node::Value(Value::Bool(false))),
            "nil" => return Ok(Node::Value(Value::Null)),
            _ => {}
        }
        if !self.takes("(") {
            return Ok(Node::Name(name));
        }
        let arguments = match Function::of(&name) {
            Some(_) => self.list(")")?,
            None => Vec::new(),
        };
        let problem = match Function::of(&name) {
            Some(function) if function.arity() == arguments.len() => return Ok(Node::Call(function, arguments)),
            Some(function) if function.arity() == 1 => format!("{name} takes 1 argument"),
            Some(function) => format!("{name} takes {} arguments", function.arity()),
            None => format!("unknown function {name}; available: {}", Function::names()),
        };
        self.at = start;
        self.fail(&problem)
    }

    /// Values between commas up to a closing bracket; a predicate may stand in braces.
    fn list(&mut self, end: &'static str) -> Result<Vec<Node>, ExpressionError> {
        let mut items = Vec::new();
        while !self.takes(end) {
            if !items.is_empty() {
                self.expect(",")?;
            }
            if self.takes("{") {
                items.push(self.deeper(Self::choice)?);
                self.expect("}")?;
            } else {
                items.push(self.deeper(Self::choice)?);
            }
        }
        Ok(items)
    }

    /// `.name`, `?.name` and `[index]`, as many as there are.
    fn members(&mut self, mut value: Node) -> Result<Node, ExpressionError> {
        loop {
            let index = if self.takes(".") || self.takes("?.") {
                let Some(Word::Name(name)) = self.peek().cloned() else {
                    return self.fail("missing field name");
                };
                self.at += 1;
                Node::Value(Value::String(name))
            } else if self.takes("[") {
                let index = self.deeper(Self::choice)?;
                self.expect("]")?;
                index
            } else {
                return Ok(value);
            };
            value = Node::Member(Box::new(value), Box::new(index));
        }
    }
}
