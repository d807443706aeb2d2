//! The shapes of `shapes.txt`, and values checked against them.

use std::collections::BTreeMap;

use serde_json::Value;

/// What the official tool prints as JSON.
pub(crate) struct Catalogue {
    /// Commands with the names of their shapes.
    pub(crate) commands: BTreeMap<&'static str, &'static str>,
    objects: BTreeMap<&'static str, Vec<&'static str>>,
}

impl Catalogue {
    /// Reads the file.
    pub(crate) fn read() -> Self {
        let (mut commands, mut objects) = (BTreeMap::new(), BTreeMap::<_, Vec<_>>::new());
        let mut current = "";
        for line in include_str!("shapes.txt").lines() {
            if line.starts_with('#') || line.is_empty() {
                continue;
            }
            if let Some((command, shape)) = line.split_once(" = ") {
                commands.insert(command, shape);
                continue;
            }
            let keys = match line.split_once(": ") {
                Some((name, keys)) => {
                    current = name;
                    keys
                }
                None => line,
            };
            objects.entry(current).or_default().extend(keys.split_whitespace());
        }
        Self { commands, objects }
    }

    /// How a value differs from the shape of a command; empty if it has it.
    pub(crate) fn problems(&self, command: &str, value: &Value) -> Vec<String> {
        let mut problems = Vec::new();
        self.compare(self.commands[command], value, command, &mut problems);
        problems
    }

    fn compare(&self, shape: &str, value: &Value, place: &str, problems: &mut Vec<String>) {
        // A list or an object that nothing was put into.
        let is_empty = value.is_null();
        if let Some(items) = shape.strip_prefix('[').and_then(|shape| shape.strip_suffix(']')) {
            if let Some(values) = value.as_array() {
                values.iter().for_each(|value| self.compare(items, value, &format!("{place}[]"), problems));
            } else if !is_empty {
                problems.push(format!("{place} is no list"));
            }
        } else if let Some(members) = shape.strip_prefix('{').and_then(|shape| shape.strip_suffix('}')) {
            if let Some(values) = value.as_object() {
                values.values().for_each(|value| self.compare(members, value, &format!("{place}.*"), problems));
            } else if !is_empty {
                problems.push(format!("{place} is no object"));
            }
        } else if !shape.is_empty() {
            match value.as_object() {
                Some(fields) => self.compare_object(shape, fields, place, problems),
                None => problems.push(format!("{place} is no {shape}")),
            }
        }
    }

    fn compare_object(
        &self,
        shape: &str,
        fields: &serde_json::Map<String, Value>,
        place: &str,
        problems: &mut Vec<String>,
    ) {
        let mut known = Vec::new();
        for key in &self.objects[shape] {
            let (name, inner) = key.split_once('=').unwrap_or((key, ""));
            let is_optional = name.ends_with('?');
            let name = name.trim_end_matches('?');
            known.push(name);
            match fields.get(name) {
                Some(value) => self.compare(inner, value, &format!("{place}.{name}"), problems),
                None if is_optional => {}
                None => problems.push(format!("{place}.{name} is missing")),
            }
        }
        let unknown = fields.keys().filter(|name| !known.contains(&name.as_str()));
        problems.extend(unknown.map(|name| format!("{place}.{name} is unknown there")));
    }
}
