//! `nats-rs object ls`.

use client::ObjectStore;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use cmd_base::quantity;
use jetstream_api::object_store::{ObjectInfo, bucket_of_stream};

use super::info::StoreStatus;
use crate::bucket_list::BucketList;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the store, to list its objects; default: list the stores
    bucket: Option<String>,
    /// Print only names
    #[arg(short, long)]
    names: bool,
}

/// Lists stores or objects.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    if let Some(bucket) = &args.bucket {
        let objects = ObjectStore::open(&jetstream, bucket).await?.list().await?;
        let names: Vec<String> = objects.iter().map(|info| info.name.clone()).collect();
        if args.names {
            return Ok(invocation.output.show_names(&names)?);
        }
        return Ok(invocation.output.show_list(&objects, |objects| object_blocks(bucket, objects))?);
    }
    let list = BucketList {
        title: "Object Stores",
        none: "No object stores",
        has_values: false,
        name_of: |stream| bucket_of_stream(stream).map(|name| name.as_str().to_owned()),
        status: StoreStatus::of,
    };
    list.show(jetstream.streams("").await?, args.names, invocation)
}

fn object_blocks(bucket: &str, objects: &[ObjectInfo]) -> Vec<Block> {
    if objects.is_empty() {
        return vec![Block::sentence("No objects")];
    }
    let table = Columns::of(objects)
        .text("Name", |info| &info.name)
        .bytes("Size", |info| info.size)
        .text("Time", |info| quantity::date(info.mtime))
        .titled(format!("Objects of {bucket}"));
    vec![table]
}
