//! `nats-rs service ls`.

use client::{ServiceInfo, ServiceSelection, service_infos};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::official;
use cmd_base::output::{Block, Columns};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Only instances of this service
    service: Option<String>,
}

/// Lists services; none at all is an empty list.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let connection = invocation.connect().await?;
    let services = ServiceSelection { name: args.service.as_deref(), id: None };
    let infos = match service_infos(&connection, services).await {
        Ok(infos) => infos,
        Err(client::Error::NoResponders { .. }) => Vec::new(),
        Err(error) => return Err(error.into()),
    };
    Ok(invocation.output.show_list_as(&infos, |infos| view(infos, args), || official::list(&infos))?)
}

fn view(infos: &[ServiceInfo], args: &Args) -> Vec<Block> {
    if infos.is_empty() {
        return vec![Block::sentence("No services responded.")];
    }
    let title = args.service.as_ref().map_or("All Services".to_owned(), |name| format!("{name} Service Instances"));
    let table = Columns::of(infos)
        .text("Name", |info| &info.identity.name)
        .text("Version", |info| &info.identity.version)
        .text("ID", |info| &info.identity.id)
        .text("Description", |info| &info.description)
        .titled(title);
    vec![table]
}
