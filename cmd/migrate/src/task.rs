//! Running things at the same time, and again after a failure that passes.

use std::sync::Arc;
use std::time::Duration;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::output;
use cmd_base::wait::is_passing;
use futures_util::{StreamExt, stream};
use tokio::sync::RwLock;
use tokio::task::JoinHandle;
use tokio::time::Instant;

/// How many streams, consumers or messages are worked on at once.
const PARALLEL: usize = 32;
/// How long a request is repeated: longer than an election or the restart of a server takes.
const PERSIST_MAX: Duration = Duration::from_secs(60);
const PERSIST_PAUSE: Duration = Duration::from_millis(50);

/// A task on this thread that ends when this is dropped.
pub(crate) struct Task<T>(JoinHandle<T>);

impl<T: 'static> Task<T> {
    pub(crate) fn spawn(future: impl Future<Output = T> + 'static) -> Self {
        Self(tokio::task::spawn_local(future))
    }

    pub(crate) async fn join(&mut self) -> Option<T> {
        (&mut self.0).await.ok()
    }
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Requests whose responses are awaited although their caller has given up.
#[derive(Default)]
pub(crate) struct Outstanding(Arc<RwLock<()>>);

impl Outstanding {
    pub(crate) async fn run<T: 'static>(
        &self,
        request: impl Future<Output = Result<T, client::Error>> + 'static,
    ) -> Result<T, CommandError> {
        let guard = Arc::clone(&self.0).read_owned().await;
        let task = tokio::task::spawn_local(async move {
            let _guard = guard;
            request.await
        });
        Ok(task.await.map_err(|error| failed(error.to_string()))??)
    }

    /// Waits until each has its response or has timed out.
    pub(crate) async fn wait(&self) {
        drop(self.0.write().await);
    }
}

/// Runs `work` for all items, several at once. Returns the results in any order, or the first error once all have ended.
pub(crate) async fn for_all<I, T>(
    items: impl IntoIterator<Item = I>,
    work: impl AsyncFn(I) -> Result<T, CommandError>,
) -> Result<Vec<T>, CommandError> {
    let results: Vec<_> = stream::iter(items).map(|item| work(item)).buffer_unordered(PARALLEL).collect().await;
    results.into_iter().collect()
}

/// Repeats a request while it fails as requests do during an election. It must be harmless to repeat.
pub(crate) async fn persist<T, E: Into<CommandError>>(
    request: impl AsyncFn() -> Result<T, E>,
) -> Result<T, CommandError> {
    let deadline = Instant::now() + PERSIST_MAX;
    loop {
        match request().await.map_err(Into::into) {
            Err(error) if is_passing(&error) && Instant::now() < deadline => tokio::time::sleep(PERSIST_PAUSE).await,
            outcome => return outcome,
        }
    }
}

pub(crate) fn refused(text: impl Into<String>) -> CommandError {
    CommandError::message(CommandErrorKind::Refused, text)
}

pub(crate) fn failed(text: impl Into<String>) -> CommandError {
    CommandError::message(CommandErrorKind::Failed, text)
}

/// Prints a warning, also with `--quiet`.
pub(crate) fn warn(text: &str) {
    output::tell(&format!("warning: {}\n", output::escaped(text)));
}

/// Joins the outcomes of steps that do not depend on each other, so that the error names all that has failed.
pub(crate) fn joined(outcomes: impl IntoIterator<Item = Result<(), CommandError>>) -> Result<(), CommandError> {
    let errors: Vec<CommandError> = outcomes.into_iter().filter_map(Result::err).collect();
    let Some(first) = errors.first() else { return Ok(()) };
    Err(CommandError::message(first.kind(), errors.iter().map(CommandError::summary).collect::<Vec<_>>().join("; ")))
}

/// Puts the name of a stream in front of an error.
pub(crate) fn of_stream(name: &str) -> impl Fn(CommandError) -> CommandError {
    move |error| CommandError::message(error.kind(), format!("stream {name}: {}", error.summary()))
}
