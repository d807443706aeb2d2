//! Rates and connections in the tags of JWTs.

use serde_json::json;
use support::Result;

use crate::operator::client::{Client, outcome};
use crate::operator::tokens::{Operator, account_keys, user};
use crate::operator::{FULL, OURS, start};

#[test]
fn tags_limit_a_user_and_an_account_until_a_new_jwt_lifts_them() -> Result<()> {
    let (operator, [key]) = (Operator::new(), account_keys());
    let limited = operator.account(&key, json!({"iat": 1, "tags": ["bytes_per_second:10"]}));
    let server = start(OURS, &operator.config(FULL, &[limited]))?;
    let single = user(&key, json!({"tags": ["max_connections:1"]}));
    let mut client = Client::login(&server, &single)?;
    assert!(outcome(&server, &single)?.contains("maximum account active connections"));
    client.publish("a", &[0; 100_000])?;
    server.wait_for_log("the account's bytes_per_second of 10")?;
    operator.admin(&server)?.push(&operator.account(&key, json!({})))?;
    client.run("").map(drop)
}
