#include <etcdpp/api/call/request_log.h>

#include <doctest/doctest.h>

#include <etcdserverpb/rpc.pb.h>

using namespace etcdpp;

TEST_CASE("request log: keys are shown, of values their size, and what is cut off says so") {
  etcdserverpb::PutRequest put;
  put.set_key("app/\n1");
  put.set_value("secret");
  put.set_lease(7);
  const std::string bytes = put.SerializeAsString();
  const auto& type = *etcdserverpb::PutRequest::descriptor();
  CHECK(server::request_text(type, bytes, bytes.size()) == "key:\"app/\\x0a1\" value_size:6 lease:7");
  CHECK(server::request_text(type, std::string_view(bytes).substr(0, 12), bytes.size()) == "key:\"app/\\x0a1\" value_size:6…");
  CHECK(server::request_text(type, std::string_view(bytes).substr(0, 5), bytes.size()) == "key:\"app\"…");

  etcdserverpb::TxnRequest txn;
  auto& compare = *txn.add_compare();
  compare.set_key("k");
  compare.set_value("secret");
  *txn.add_success()->mutable_request_put() = put;
  const std::string nested = txn.SerializeAsString();
  CHECK(server::request_text(*etcdserverpb::TxnRequest::descriptor(), nested, nested.size()) ==
        "compare:<key:\"k\" value_size:6> success:<request_put:<key:\"app/\\x0a1\" value_size:6 lease:7>>");
  for (std::size_t size = 0; size < nested.size(); ++size)
    CHECK(server::request_text(*etcdserverpb::TxnRequest::descriptor(), std::string_view(nested).substr(0, size), nested.size()).ends_with("…"));
}
