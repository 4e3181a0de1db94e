//! Protobuf's JSON mapping: the descriptors, and the writer for responses and exports.

pub(super) mod write;

use std::sync::LazyLock;

use prost_reflect::{DescriptorPool, MethodDescriptor, SerializeOptions};
use tonic_reflection::pb::{v1, v1alpha};

use crate::pb;

/// The protobuf descriptors of all requests and responses, and of the error details.
pub(super) static DESCRIPTORS: LazyLock<DescriptorPool> = LazyLock::new(|| {
    let mut pool = DescriptorPool::global();
    for files in [
        pb::FILE_DESCRIPTOR_SET,
        pb::SANDBOX_DESCRIPTOR_SET,
        tonic_health::pb::FILE_DESCRIPTOR_SET,
        tonic_types::pb::FILE_DESCRIPTOR_SET,
        v1::FILE_DESCRIPTOR_SET,
        v1alpha::FILE_DESCRIPTOR_SET,
    ] {
        if let Err(error) = pool.decode_file_descriptor_set(files) {
            tracing::error!(%error, "the protobuf descriptors that JSON calls need cannot be read");
        }
    }
    pool
});

/// Serialises default values too, so that a client without a schema can see a balance of 0.
pub(super) const WITH_ZERO_VALUES: SerializeOptions = SerializeOptions::new().skip_default_fields(false);

/// The name of the field that holds a stream's position, in both its request and its messages.
pub(super) const RESUME_TOKEN: &str = "resume_token";

/// Finds a method by its request path.
pub(super) fn find_method(path: &str) -> Option<MethodDescriptor> {
    let (service, name) = path.strip_prefix('/')?.split_once('/')?;
    DESCRIPTORS.get_service_by_name(service)?.methods().find(|method| method.name() == name)
}
