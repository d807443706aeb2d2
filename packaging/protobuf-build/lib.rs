//! Generates the messages of `raft-proto` without protoc.
//!
//! The crate of this name on crates.io accepts only protoc 3, and has none for Apple silicon. This one replaces it through
//! `[patch]`, and offers only what the build script of `raft-proto` 0.7 calls. It runs the same generator behind a parser
//! that is written in Rust, so the bytes of the Raft log are the same with both.

use std::path::PathBuf;
use std::{env, fs, io};

/// The generator's reader leaves the default in place of an unknown value. An entry of an unknown type would then be
/// applied as a normal one, so the generated code calls `STRICT_READER` instead.
const LENIENT_READER: &str = "::protobuf::rt::read_proto3_enum_with_unknown_fields_into";

const STRICT_READER: &str = "
fn read_known_enum<E: ::protobuf::ProtobufEnum>(
    wire_type: ::protobuf::wire_format::WireType,
    input: &mut ::protobuf::CodedInputStream<'_>,
    field: &mut E,
    _number: u32,
    _unknown: &mut ::protobuf::UnknownFields,
) -> ::protobuf::ProtobufResult<()> {
    match wire_type {
        ::protobuf::wire_format::WireTypeVarint => input.read_enum().map(|value| *field = value),
        other => Err(::protobuf::rt::unexpected_wire_type(other)),
    }
}
";

#[derive(Default)]
pub struct Builder {
    sources: PathBuf,
    includes: Vec<String>,
}

impl Builder {
    pub fn new() -> Self {
        Self::default()
    }

    pub fn search_dir_for_protos(&mut self, directory: &str) -> &mut Self {
        self.sources = directory.into();
        self
    }

    pub fn includes(&mut self, directories: &[String]) -> &mut Self {
        self.includes = directories.to_vec();
        self
    }

    /// Does nothing: the parser has those files built in.
    pub fn include_google_protos(&mut self) -> &mut Self {
        self
    }

    /// Writes a module for each source, and their `mod.rs`, to `$OUT_DIR/protos`.
    ///
    /// # Panics
    /// If that fails, which is how a build script reports an error.
    pub fn generate(&self) {
        if let Err(error) = self.write_modules() {
            panic!("cannot generate the messages of {}: {error}", self.sources.display());
        }
    }

    fn write_modules(&self) -> io::Result<()> {
        let output = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets it for build scripts")).join("protos");
        fs::create_dir_all(&output)?;
        let mut modules = STRICT_READER.to_owned();
        for entry in fs::read_dir(&self.sources)? {
            let source = entry?.path();
            protobuf_codegen_pure::Codegen::new().out_dir(&output).includes(&self.includes).input(&source).run()?;
            let name = source.file_stem().expect("an entry of a directory has a name").to_string_lossy();
            let module = output.join(format!("{name}.rs"));
            fs::write(&module, fs::read_to_string(&module)?.replace(LENIENT_READER, "super::read_known_enum"))?;
            modules += &format!("pub mod {name};\n");
        }
        fs::write(output.join("mod.rs"), modules)
    }
}
