#include "key_namespace.h"

#include <doctest/doctest.h>
#include <google/protobuf/descriptor.h>

#include <etcdserverpb/rpc.pb.h>
#include <v3electionpb/v3election.pb.h>
#include <v3lockpb/v3lock.pb.h>

namespace etcdpp::proxy {
namespace {

using namespace std::string_literals;

bool has_keys(const google::protobuf::Descriptor& type, int depth = 0) {
  for (int i = 0; i < type.field_count() && depth < 4; ++i) {
    const google::protobuf::FieldDescriptor& field = *type.field(i);
    if (field.message_type() != nullptr && has_keys(*field.message_type(), depth + 1)) return true;
    const bool bytes = field.type() == google::protobuf::FieldDescriptor::TYPE_BYTES;
    if (bytes && (field.name() == "key" || field.name() == "keys" || field.name() == "name")) return true;
  }
  return false;
}

TEST_CASE("namespace: every message of the schema that has a key is rewritten") {
  const KeyNamespace keys("app/");
  for (const auto* file :
       {etcdserverpb::RangeRequest::descriptor()->file(), v3lockpb::LockRequest::descriptor()->file(),
        v3electionpb::LeaderRequest::descriptor()->file()}) {
    for (int s = 0; s < file->service_count(); ++s) {
      const google::protobuf::ServiceDescriptor& service = *file->service(s);
      if (service.name() == "Watch" || service.name() == "Auth") continue;
      for (int m = 0; m < service.method_count(); ++m) {
        const google::protobuf::MethodDescriptor& method = *service.method(m);
        const std::string path = "/" + std::string(service.full_name()) + "/" + std::string(method.name());
        CAPTURE(path);
        CHECK((keys.rewrites_of(path).request != nullptr) == has_keys(*method.input_type()));
        CHECK((keys.rewrites_of(path).response != nullptr) == has_keys(*method.output_type()));
      }
    }
  }
}

TEST_CASE("namespace: a range without an end stays within the namespace") {
  const auto end_in = [](const std::string& prefix) {
    std::string key = "\0"s, end = "\0"s;
    KeyNamespace(prefix).enter(key, end);
    return end;
  };
  CHECK(end_in("app/") == "app0");
  CHECK(end_in("a\xff") == "b");
  CHECK(end_in("\xff\xff") == "\0"s);
  CHECK(end_in("") == "\0"s);
}

TEST_CASE("namespace: nested transactions are rewritten, and an empty key stays empty") {
  const KeyNamespace keys("app/");
  etcdserverpb::TxnRequest txn;
  txn.add_compare()->set_key("c");
  auto& inner = *txn.add_failure()->mutable_request_txn();
  inner.add_success()->mutable_request_put()->set_key("p");
  inner.add_success()->mutable_request_delete_range()->set_range_end("z");
  std::string bytes = txn.SerializeAsString();
  const KeyNamespace::Rewrite rewrite = keys.rewrites_of("/etcdserverpb.KV/Txn").request;
  REQUIRE(rewrite(keys, bytes));
  REQUIRE(txn.ParseFromString(bytes));
  CHECK(txn.compare(0).key() == "app/c");
  CHECK(txn.compare(0).range_end().empty());
  const auto& ops = txn.failure(0).request_txn().success();
  CHECK(ops[0].request_put().key() == "app/p");
  CHECK(ops[1].request_delete_range().key().empty());
  CHECK(ops[1].request_delete_range().range_end() == "app/z");
  bytes = "\x0a\x7f";
  CHECK_FALSE(rewrite(keys, bytes));
}

}  // namespace
}  // namespace etcdpp::proxy
