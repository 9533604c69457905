#pragma once

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

namespace google::protobuf {
class Descriptor;
}  // namespace google::protobuf

namespace etcdpp::proto {

/// Returns the encoding of a proto3 message on whose meaning all protobuf decoders agree.
///
/// Its fields ascend, and its varints are as short as possible. A field that occurs several times is merged by
/// protobuf's rules. Default values and unknown fields are dropped, but members of a oneof and empty submessages stay.
///
/// If `bytes` are canonical already, they are returned, and nothing is allocated. Otherwise the result points into
/// `storage`. Messages that nest more than 100 deep, or have field types that etcd's logged requests do not use, are
/// always encoded again.
///
/// `type` belongs to a generated class. This function does not replace validation: check the bytes and their depth with
/// ForeignMessage first. Threads: any. Errors: kMalformed.
base::Result<base::BytesView> canonical_encoding(const google::protobuf::Descriptor& type, base::BytesView bytes,
                                                 base::Bytes& storage);

}  // namespace etcdpp::proto
