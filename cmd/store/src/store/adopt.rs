//! `nats-rs store adopt`.

use std::path::PathBuf;
use std::sync::Arc;

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use store_inspect::change::{ClusterState, plan_adopt_stream, plan_join_cluster, plan_leave_cluster};
use store_inspect::layout::{Scope, StoreRoot};

use super::changing::{ChangeArgs, propose};
use super::cluster_state;
use super::place::{StoreArgs, inspect_error, now};

/// Arguments of the command.
///
/// Without options, converts the store of a clustered server to one of a single server: its Raft groups are set aside,
/// and streams and consumers get one replica.
///
/// With `--cluster`, prepares streams for a cluster of nats-rs servers, which takes them over at the server's next start.
/// To take over a cluster of nats-servers, stop all of them, run this on the store of each, and start nats-rs in their
/// places under the same server names; 'serve --adopt' does both. On any other store, this selects the orphans; give the directory of one stream to
/// adopt only that one, on the server where its last sequence is highest.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    store: StoreArgs,
    /// Have a cluster take over a nats-server's streams, or orphans
    #[arg(long, conflicts_with = "stream_dir")]
    cluster: bool,
    /// Copy this stream's directory into the store
    #[arg(long, value_name = "DIR", requires = "into")]
    stream_dir: Option<PathBuf>,
    /// Account of the stream
    #[arg(long, value_name = "ACCOUNT", requires = "stream_dir")]
    into: Option<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Takes over a stream or a clustered store.
pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.change.open(&args.store, invocation)?;
    let root = &place.root;
    let keys = &place.keys;
    let plan = if let (Some(dir), Some(account)) = (&args.stream_dir, &args.into) {
        let dir = std::path::absolute(dir)?;
        let accounts = root.disk.list_dirs(&root.jetstream).unwrap_or_default();
        let account = &cmd_base::AccountNames::of_files_with_new(&accounts, &root.store_dir).key_of(account)?;
        let source =
            StoreRoot::find(Arc::clone(&root.disk), &dir).and_then(|(root, scope)| Ok((root.stream(&scope)?, root)));
        if let Ok((_, root)) = &source {
            super::journal::refuse_if_incomplete(&root.paths())?;
        }
        let source =
            source.map_or(Ok(ClusterState::default()), |(entry, root)| cluster_state::read(&root, &[entry], keys));
        source.and_then(|source| plan_adopt_stream(root, (&dir, &source), account, keys, now()))
    } else if args.cluster {
        let selected = place.streams(&[])?;
        cluster_state::read(root, &selected, keys)
            .and_then(|state| plan_join_cluster(root, &selected, &state, keys, now()))
    } else {
        let state = root.streams(&Scope::default()).and_then(|all| cluster_state::read(root, &all, keys));
        state.and_then(|state| plan_leave_cluster(root, &state, keys, now()))
    };
    propose(&plan.map_err(inspect_error)?, &place, &args.change, None, invocation).await
}
