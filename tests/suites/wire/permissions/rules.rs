//! Random users and their rules.

use std::fmt::Write;

use support::Random;

use crate::sharing::Sharing;

/// Tokens of subjects: few, so that rules and messages meet often.
pub const TOKENS: [&str; 3] = ["a", "b", "c"];
/// Names of queue groups.
pub const QUEUES: [&str; 5] = ["g", "h", "g.dev", "h.dev", "v1.x"];
/// Queue groups as rules name them.
const QUEUE_RULES: [&str; 6] = ["g", "h", "*.dev", "v1.>", ">", "g.*"];

/// One entry of an allow or deny list.
#[derive(Clone, Debug)]
pub struct Rule {
    /// The subject, maybe with wildcards.
    pub subject: String,
    /// The queue groups that it is about; plain subscriptions and all groups if none.
    pub queue: Option<String>,
}

/// The accounts. The first has JetStream, and shares streams and services with the second.
pub const ACCOUNTS: [&str; 2] = ["A", "B"];
/// Streams of which some users may acknowledge the messages.
pub const STREAMS: [&str; 2] = ["P", "Q"];

/// A user with random rules. An empty list is left out of the configuration.
#[derive(Clone, Debug)]
pub struct User {
    /// The name, also the password.
    pub name: String,
    /// The place of its account among [`ACCOUNTS`].
    pub account: usize,
    pub publish_allow: Vec<Rule>,
    pub publish_deny: Vec<Rule>,
    pub subscribe_allow: Vec<Rule>,
    pub subscribe_deny: Vec<Rule>,
    /// How many answers to a request are allowed, if answers are.
    pub responses_max: Option<u64>,
}

impl User {
    pub fn draw(index: usize, random: &mut Random) -> Self {
        let mut list = |count_max: u64, has_queues: bool| -> Vec<Rule> {
            (0..random.below(count_max + 1)).map(|_| Rule::draw(random, has_queues)).collect()
        };
        let (mut publish_allow, mut publish_deny) = (list(3, false), list(2, false));
        let (subscribe_allow, subscribe_deny) = (list(4, true), list(3, true));
        let responses_max = random.chance(1, 3).then(|| 1 + random.below(3));
        for rules in [&mut publish_allow, &mut publish_deny] {
            rules.extend(random.chance(1, 4).then(|| Rule::of_acknowledgements(random)));
        }
        let (name, account) = (format!("u{index}"), index % ACCOUNTS.len());
        Self { name, account, publish_allow, publish_deny, subscribe_allow, subscribe_deny, responses_max }
    }

    fn config(&self) -> String {
        let mut permissions = String::new();
        let mut section = |name: &str, allow: &[Rule], deny: &[Rule]| {
            let lists = [("allow", allow), ("deny", deny)];
            let written: Vec<String> = lists
                .iter()
                .filter(|(_, rules)| !rules.is_empty())
                .map(|(name, rules)| format!("{name}: [{}]", join(rules)))
                .collect();
            if !written.is_empty() {
                write!(permissions, "{name}: {{ {} }}, ", written.join(", ")).expect("writing to a string");
            }
        };
        section("publish", &self.publish_allow, &self.publish_deny);
        section("subscribe", &self.subscribe_allow, &self.subscribe_deny);
        if let Some(max) = self.responses_max {
            write!(permissions, "allow_responses: {{ max: {max}, expires: \"1m\" }}").expect("writing to a string");
        }
        let name = &self.name;
        if permissions.is_empty() {
            return format!("  {{ user: {name}, password: {name} }}\n");
        }
        format!("  {{ user: {name}, password: {name}, permissions: {{ {permissions} }} }}\n")
    }
}

impl Rule {
    fn draw(random: &mut Random, has_queues: bool) -> Self {
        let queue = (has_queues && random.chance(1, 3)).then(|| one_of(random, &QUEUE_RULES));
        Self { subject: draw_filter(random), queue }
    }

    fn of_acknowledgements(random: &mut Random) -> Self {
        Self { subject: format!("$JS.ACK.{}.>", one_of(random, &STREAMS)), queue: None }
    }

    fn text(&self) -> String {
        match &self.queue {
            Some(queue) => format!("\"{} {queue}\"", self.subject),
            None => format!("\"{}\"", self.subject),
        }
    }
}

/// Draws a filter of one to three tokens, often with wildcards.
pub fn draw_filter(random: &mut Random) -> String {
    let length = 1 + random.below(3);
    let mut tokens: Vec<String> =
        (0..length).map(|_| if random.chance(1, 4) { "*".to_owned() } else { one_of(random, &TOKENS) }).collect();
    if random.chance(1, 4) {
        tokens.pop();
        tokens.push(">".into());
    }
    tokens.join(".")
}

/// Draws a queue group.
pub fn draw_queue(random: &mut Random) -> String {
    one_of(random, &QUEUES)
}

/// Returns every subject of one to three tokens.
pub fn all_subjects() -> Vec<String> {
    let mut subjects: Vec<String> = TOKENS.map(str::to_owned).into();
    let mut longest = subjects.clone();
    for _ in 0..2 {
        longest = longest.iter().flat_map(|start| TOKENS.map(|token| format!("{start}.{token}"))).collect();
        subjects.extend(longest.iter().cloned());
    }
    subjects
}

/// Returns the configuration with these users, and one in each account who may do everything and has the account's name.
pub fn config(users: &[User], sharing: &Sharing) -> String {
    let users_of = |account: usize| {
        let lines: String = users.iter().filter(|user| user.account == account).map(User::config).collect();
        let name = ACCOUNTS[account];
        format!("users: [\n  {{ user: {name}, password: {name} }}\n{lines}]")
    };
    let (exports, imports) = (sharing.exports(), sharing.imports());
    format!(
        "jetstream {{ store_dir: \"@DIR@/store\" }}\naccounts {{\n\
         A {{ jetstream: enabled, {}, exports: [{exports}] }}\nB {{ {}, imports: [{imports}] }}\n}}\n",
        users_of(0),
        users_of(1)
    )
}

fn join(rules: &[Rule]) -> String {
    rules.iter().map(Rule::text).collect::<Vec<_>>().join(", ")
}

fn one_of(random: &mut Random, from: &[&str]) -> String {
    random.pick(from).copied().unwrap_or_default().to_owned()
}
