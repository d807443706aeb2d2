//! [`Ignored`]: findings that an operator has accepted.

use std::str::FromStr;

use super::{About, Finding, Rule};

/// `RULE` or `RULE:NAME`.
#[derive(Clone, Debug)]
pub struct Ignored {
    rule: Rule,
    /// One name, or several as in `ACCOUNT > STREAM > CONSUMER`. No stream or consumer has `>` in its name.
    names: Vec<String>,
}

impl FromStr for Ignored {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (rule, names) = text.split_once(':').map_or((text, None), |(rule, names)| (rule, Some(names)));
        let rule = serde_json::from_value(rule.trim().to_lowercase().replace('-', "_").into());
        let rule = rule.map_err(|error| error.to_string().replacen("variant", "rule", 1))?;
        let names: Vec<String> = names.iter().flat_map(|it| it.split('>')).map(|it| it.trim().to_owned()).collect();
        // An unset variable of a script must not silence the whole rule.
        if names.iter().any(String::is_empty) {
            return Err("a name after the colon is empty".to_owned());
        }
        Ok(Self { rule, names })
    }
}

impl Ignored {
    pub fn covers(&self, finding: &Finding) -> bool {
        let About { server, account, stream, consumer, cause } = &finding.about;
        let is_named = match self.names.as_slice() {
            [] => true,
            [name] => [server, account, stream, consumer, cause].contains(&name),
            names => [account, stream, consumer].windows(names.len()).any(|path| path.iter().copied().eq(names)),
        };
        finding.rule == self.rule && is_named
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Problem, Severity};
    use super::*;

    #[test]
    fn a_name_covers_only_findings_that_are_about_it_alone() {
        let warning = || Finding::new(Severity::Warning, Problem::NO_LEADER, String::new());
        let one = warning().of_streams([("A", "S")]).of_consumer("c");
        let two = warning().of_streams([("A", "S"), ("A", "T")]);
        for (text, expected) in [
            ("no_leader", [true, true]),
            ("No-Leader:A", [true, true]),
            ("no_leader:S", [true, false]),
            ("no_leader: A > S > c", [true, false]),
            ("no_leader:S>c", [true, false]),
            ("no_leader:B>S", [false, false]),
            ("consumer:c", [false, false]),
        ] {
            let ignored: Ignored = text.parse().unwrap();
            assert_eq!([ignored.covers(&one), ignored.covers(&two)], expected, "{text}");
        }
        assert!("consumer:".parse::<Ignored>().is_err());
        assert!("leader".parse::<Ignored>().unwrap_err().contains("no_leader"));
    }
}
