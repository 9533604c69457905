#include <etcdpp/audit/record.h>

#include <ostream>
#include <string>

#include <doctest/doctest.h>

#include <etcdserverpb/rpc.pb.h>
#include <v3lockpb/v3lock.pb.h>

#include <etcdpp/proto/wire.h>

#include "json_text.h"

namespace etcdpp::audit {
namespace {

namespace pb = etcdserverpb;

Subject subject_of(std::string_view method, const google::protobuf::Message& request) {
  return SubjectReader(method).read(request.SerializeAsString());
}

std::string in_field(unsigned number, const std::string& bytes) {
  std::string out(1, proto::tag_byte(number, proto::WireType::kBytes));
  proto::append_varint(bytes.size(), out);
  return out + bytes;
}

TEST_CASE("audit: a transaction shows its keys and its outcome, and no value") {
  pb::TxnRequest txn;
  txn.add_compare()->set_key("a");
  txn.mutable_compare(0)->set_value("secret");
  txn.add_failure()->mutable_request_range()->set_key("a");
  CHECK(subject_of("/etcdserverpb.KV/Txn", txn).changes_nothing);

  pb::PutRequest& put = *txn.add_success()->mutable_request_put();
  put.set_key("b");
  put.set_value("secret");
  put.set_lease(255);
  Record record;
  record.user = "ann";
  record.address = "127.0.0.1:1";
  record.method = "/etcdserverpb.KV/Txn";
  record.subject = subject_of(record.method, txn);
  record.result = "OK";
  pb::TxnResponse answer;
  answer.mutable_header()->set_revision(7);
  answer.set_succeeded(true);
  answer.add_responses()->mutable_response_put()->mutable_prev_kv()->set_value(std::string(100, 's'));
  record.note_answer(answer.SerializeAsString().substr(0, 64));
  CHECK_FALSE(record.subject.changes_nothing);
  CHECK(record.line() ==
        R"({"time":"1970-01-01T00:00:00.000Z","user":"ann","cn":"","address":"127.0.0.1:1",)"
        R"("method":"/etcdserverpb.KV/Txn","keys":[{"op":"compare","key":"a"},)"
        R"({"op":"put","key":"b","lease":"ff","branch":"success"},{"op":"get","key":"a","branch":"failure"}],)"
        R"("succeeded":true,"revision":7,"result":"OK"})"
        "\n");
}

TEST_CASE("audit: administrative calls show names and options, and no password") {
  pb::AuthUserAddRequest add;
  add.set_name("ann");
  add.set_password("secret");
  add.set_hashedpassword("secret");
  CHECK(subject_of("/etcdserverpb.Auth/UserAdd", add).arguments == R"("name":"ann")");

  pb::AuthRoleGrantPermissionRequest grant;
  grant.set_name("r");
  grant.mutable_perm()->set_key("a");
  grant.mutable_perm()->set_range_end("b");
  const Subject granted = subject_of("/etcdserverpb.Auth/RoleGrantPermission", grant);
  CHECK(granted.arguments == R"("name":"r","permType":"READ")");
  CHECK(granted.keys == R"({"op":"grant","key":"a","range_end":"b"})");

  pb::MemberUpdateRequest update;
  update.set_id(171);
  update.add_peerurls("http://a");
  update.add_peerurls("http://b");
  CHECK(subject_of("/etcdserverpb.Cluster/MemberUpdate", update).arguments ==
        R"("ID":"ab","peerURLs":["http://a","http://b"])");

  v3lockpb::LockRequest lock;
  lock.set_name("l");
  lock.set_lease(16);
  CHECK(subject_of("/v3lockpb.Lock/Lock", lock).arguments == R"("lease":"10","name":"l")");
  CHECK(subject_of("/etcdserverpb.Maintenance/Alarm", pb::AlarmRequest()).changes_nothing);
}

TEST_CASE("audit: neither depth nor length hides a write") {
  pb::RequestOp write;
  write.mutable_request_delete_range()->set_key("deep");
  std::string txn = in_field(3, write.SerializeAsString());
  for (int depth = 0; depth < 4000; ++depth) txn = in_field(2, in_field(4, txn));
  CHECK(SubjectReader("/etcdserverpb.KV/Txn").read(txn).keys == R"({"op":"delete","key":"deep","branch":"success"})");

  pb::TxnRequest wide;
  for (int i = 0; i < 100; ++i) wide.add_compare()->set_key(std::string(5000, 'k'));
  *wide.add_success() = write;
  const Subject subject = subject_of("/etcdserverpb.KV/Txn", wide);
  CHECK(subject.keys.size() < kMostKeyBytes + 2 * kLongestText);
  CHECK(subject.more_keys > 0);
  CHECK_FALSE(subject.changes_nothing);
}

TEST_CASE("audit: any bytes stay text") {
  CHECK(json_text("ключ") == "\"ключ\"");
  CHECK(json_text("\"}\n\x1b\x7f\\") == R"("\"}\u000a\u001b\u007f\\")");
  CHECK(json_text("\xc2\x9b\xe2\x80\xa8") == R"("\u009b\u2028")");
  CHECK(json_text("\xff") == R"("\\xff")");
  CHECK(json_text("\\xff") == R"("\\x5cxff")");
  CHECK(json_text(std::string(kLongestText + 1, 'a')) == '"' + std::string(kLongestText, 'a') + R"(\\x...")");
}

}  // namespace
}  // namespace etcdpp::audit
