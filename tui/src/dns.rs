//! Names of hosts by their addresses, from the system's resolver. A host without a name keeps its address.

use tokio::sync::mpsc;
use tokio::task::JoinSet;

/// Lookups at the same time. Each blocks a thread until the resolver responds or reaches its own timeout.
const LOOKUPS_MAX: usize = 16;

/// Answers addresses with names until the sender of addresses is gone, in the order in which the answers come.
pub(crate) async fn resolve(mut wanted: mpsc::Receiver<String>, found: mpsc::Sender<(String, Option<String>)>) {
    let mut lookups = JoinSet::new();
    loop {
        tokio::select! {
            ip = wanted.recv(), if lookups.len() < LOOKUPS_MAX => {
                let Some(ip) = ip else { return };
                lookups.spawn_blocking(move || {
                    let name = name_of(&ip);
                    (ip, name)
                });
            }
            Some(Ok(answer)) = lookups.join_next() => {
                if found.send(answer).await.is_err() {
                    return;
                }
            }
        }
    }
}

fn name_of(ip: &str) -> Option<String> {
    dns_lookup::lookup_addr(&ip.parse().ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn text_that_is_not_an_address_has_no_name() {
        let ((wanted, addresses), (found, mut names)) = (mpsc::channel(1), mpsc::channel(1));
        let resolver = tokio::spawn(resolve(addresses, found));
        wanted.send("pipe".to_owned()).await.unwrap();
        assert_eq!(names.recv().await, Some(("pipe".to_owned(), None)));
        drop(wanted);
        resolver.await.unwrap();
    }
}
