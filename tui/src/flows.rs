//! Requests the flows while their page is open.

use std::time::Duration;

use client::flows::Flows;
use monitor_api::{FlowSelection, FlowsReport};
use tokio::sync::{mpsc, watch};

use crate::conn::Update;
use crate::error::Error;
use crate::logins::Logins;

/// How far the page reaches back. The servers round it up to a whole minute.
const SPAN: Duration = Duration::from_mins(1);

/// Requests flows whenever `is_open`, until a channel is closed.
pub(crate) async fn watch(
    logins: Logins,
    mut is_open: watch::Receiver<bool>,
    results: mpsc::Sender<Result<Update, Error>>,
) {
    // The system account sees only first tokens, so it is the last choice.
    let of_accounts = logins.accounts.iter().map(|login| login.jetstream.connection());
    let readers: Vec<_> = of_accounts.chain(logins.system.iter().filter(|_| logins.accounts.is_empty())).collect();
    let selection = FlowSelection { within: SPAN.into(), ..FlowSelection::default() };
    while is_open.wait_for(|is_open| *is_open).await.is_ok() {
        let mut sample = Vec::new();
        for connection in &readers {
            sample.push(match Flows::ask(connection, "", &selection, client::Events::ASIDE).await {
                Ok(Some(flows)) => Ok(flows),
                Ok(None) => Err("This server counts no flows; view 2 shows what each connection sends.".to_owned()),
                Err(error) => Err(error.to_string()),
            });
        }
        if readers.is_empty() {
            sample.push(Err("A monitoring port has no flows; start top with --context or -s nats://HOST.".to_owned()));
        }
        if results.send(Ok(Update::Flows(sample))).await.is_err() {
            return;
        }
        tokio::time::sleep(FlowsReport::DELAY).await;
    }
}
