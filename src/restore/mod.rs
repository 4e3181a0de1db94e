//! The rules of a restore.

mod witness_file;

pub(crate) use witness_file::WitnessFile;
