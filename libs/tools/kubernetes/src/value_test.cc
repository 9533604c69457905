#include <doctest/doctest.h>

#include <filesystem>
#include <string>

#include <support/recorded_sample.h>

#include <etcdpp/kubernetes/value.h>
#include <etcdpp/kubernetes/yaml.h>
#include <etcdpp/proto/wire.h>

namespace etcdpp::kubernetes {

namespace {

std::string field(unsigned number, base::BytesView bytes) {
  std::string out;
  proto::append_varint(number << 3 | 2, out);
  proto::append_varint(bytes.size(), out);
  return out.append(bytes);
}
std::string field(unsigned number, std::uint64_t value) {
  std::string out;
  proto::append_varint(number << 3, out);
  proto::append_varint(value, out);
  return out;
}
/// An object as the API server stores it.
std::string stored(base::BytesView api_version, base::BytesView kind, base::BytesView message) {
  return std::string("k8s\0", 4) + field(1, field(1, api_version) + field(2, kind)) + field(2, message) + field(3, "") + field(4, "");
}
std::string shown(base::BytesView value) { return to_yaml(describe("/registry/x", value, Secrets::kShown)); }

const std::string kFolder = "tests/samples/kubernetes";

}  // namespace

TEST_CASE("kubernetes: the samples are shown as kubectl shows them") {
  int count = 0;
  for (const auto& file : std::filesystem::directory_iterator(kFolder)) {
    if (file.path().extension() != ".value") continue;
    CAPTURE(file.path().string());
    CHECK(shown(test::slurp(file.path())) == test::slurp(std::filesystem::path(file.path()).replace_extension(".yaml")));
    ++count;
  }
  CHECK(count >= 4);
}

TEST_CASE("kubernetes: pointers to zero are shown, and plain zeros are not") {
  // A Deployment that was scaled to 0 must not come back with the default of 1.
  const std::string spec = field(1, 0) + field(5, 0);
  CHECK(shown(stored("apps/v1", "Deployment", field(1, field(1, "web") + field(7, 0)) + field(2, spec))) ==
        "apiVersion: apps/v1\n"
        "kind: Deployment\n"
        "metadata:\n"
        "  name: web\n"
        "spec:\n"
        "  replicas: 0\n"
        "  selector: null\n"
        "  strategy: {}\n"
        "  template:\n"
        "    metadata: {}\n"
        "    spec:\n"
        "      containers: null\n"
        "status: {}\n");
}

TEST_CASE("kubernetes: fields and kinds of a newer version are shown by number") {
  const std::string pod = field(1, field(1, "web") + field(99, "text")) + field(77, field(1, 5) + field(2, "\xff\xfe\xfd")) + field(77, 7);
  CHECK(shown(stored("v1", "ConfigMap", pod)) ==
        "\"77\":\n"
        "- \"1\": 5\n"
        "  \"2\": //79\n"
        "- 7\n"
        "apiVersion: v1\n"
        "kind: ConfigMap\n"
        "metadata:\n"
        "  \"99\": text\n"
        "  name: web\n");
  CHECK(shown(stored("new.k8s.io/v9", "Gadget", field(1, field(1, "web")) + field(2, field(1, "a")))) ==
        "\"2\":\n"
        "  \"1\": a\n"
        "apiVersion: new.k8s.io/v9\n"
        "kind: Gadget\n"
        "metadata:\n"
        "  name: web\n");
}

TEST_CASE("kubernetes: empty fields that older versions wrote are left out, at any depth") {
  const std::string blank_message = field(1, "") + field(2, field(1, 0));
  const std::string metadata = field(1, "web") + field(15, "") + field(16, blank_message);
  const std::string old_service = field(1, metadata) + field(2, field(15, "") + field(90, 0)) + field(80, "") + field(80, "");
  CHECK(shown(stored("v1", "Service", old_service)) == shown(stored("v1", "Service", field(1, field(1, "web")) + field(2, ""))));
  CHECK(shown(stored("v1", "ConfigMap", field(1, field(15, "cluster")))).contains("\"15\": cluster\n"));
  CHECK(shown(stored("old.k8s.io/v1", "Gadget", field(1, metadata) + field(2, 0))) == "\"2\": 0\napiVersion: old.k8s.io/v1\nkind: Gadget\nmetadata:\n  name: web\n");
}

TEST_CASE("kubernetes: what may hold a Secret") {
  const std::string secret = stored("v1", "Secret", field(2, field(1, "user") + field(2, "shop")) + field(9, "hidden"));
  CHECK(may_hold_secret("/other/s", secret));
  CHECK(may_hold_secret("/other/s", secret.substr(0, secret.size() - 9)));
  CHECK(may_hold_secret("/other/s", R"({"kind" : "Secret","data":{"cut)"));
  CHECK(may_hold_secret("/registry/secrets/a/b", "anything"));
  CHECK_FALSE(may_hold_secret("/registry/secrets/a/b", "k8s:enc:aescbc:v1:key1:\x01"));
  CHECK_FALSE(may_hold_secret("/app/secrets/a", "plain"));
  CHECK_FALSE(may_hold_secret("/registry/x", stored("v1", "Pod", "")));
  CHECK_FALSE(may_hold_secret("/registry/x", R"({"apiVersion":"a/v1","kind":"Gateway","ref":{"kind":"Secret"}})"));
  CHECK_FALSE(to_yaml(describe("/other/s", secret, Secrets::kStarred)).contains("hidden"));
}

TEST_CASE("kubernetes: the special types") {
  const auto pod_with = [](base::BytesView probe) { return stored("v1", "Pod", field(2, field(2, field(1, "c") + field(10, probe)))); };
  // The port of an HTTP probe is a number or a name.
  const std::string by_name = shown(pod_with(field(1, field(2, field(1, "/") + field(2, field(1, 1) + field(2, 0) + field(3, "http"))))));
  CHECK(by_name.find("      httpGet:\n        path: /\n        port: http\n") != std::string::npos);
  const std::string lease = field(2, field(4, field(1, 1'772'368'205) + field(2, 123'456'789)));
  CHECK(shown(stored("coordination.k8s.io/v1", "Lease", lease)).find("acquireTime: null") == std::string::npos);
  CHECK(shown(stored("coordination.k8s.io/v1", "Lease", field(2, field(3, field(1, 1'772'368'205) + field(2, 123'456'789)))))
            .find("  acquireTime: \"2026-03-01T12:30:05.123456Z\"\n") != std::string::npos);
  // A condition without a time, which is never left out.
  CHECK(shown(stored("v1", "Pod", field(3, field(2, field(1, "Ready") + field(2, "True") + field(4, "")))))
            .find("  - lastProbeTime: null\n    lastTransitionTime: null\n    status: \"True\"\n    type: Ready\n") != std::string::npos);
}

TEST_CASE("kubernetes: JSON objects, encrypted values, and values that are no objects") {
  CHECK(shown(R"({"kind":"Widget","apiVersion":"example.com/v1","spec":{"size":1e3,"big":18446744073709551615,"on":true,"disk10":1,"disk2":-2}})") ==
        "apiVersion: example.com/v1\nkind: Widget\nspec:\n  big: 18446744073709551615\n  disk2: -2\n  disk10: 1\n  \"on\": true\n  size: 1000\n");
  const Value encrypted = read_value("k8s:enc:aescbc:v1:key1:\x01\x02");
  CHECK(encrypted.what == Value::What::kEncrypted);
  CHECK(encrypted.provider == "aescbc");
  CHECK(encrypted.key_name == "key1");
  CHECK(shown("k8s:enc:kms:v2:vault:\x01").find("encryptedBy: kms\nencryptionKey: vault\n") != std::string::npos);
  CHECK(shown("k8s:enc:").find("encryptedBy: \"\"\n") != std::string::npos);
  CHECK(shown("bar") == "key: /registry/x\nvalue: bar\n");
  CHECK(shown(R"({"a":1})") == "key: /registry/x\nvalue: '{\"a\":1}'\n");
  CHECK(shown("\xff") == "key: /registry/x\nvalueBase64: /w==\n");
  CHECK(read_value("{").what == Value::What::kOther);
  CHECK(to_yaml(describe("\xff", "", Secrets::kShown)) == "keyBase64: /w==\nvalue: \"\"\n");
}

TEST_CASE("kubernetes: Secrets are starred, also where kubectl repeats them") {
  const std::string annotation = field(1, "kubectl.kubernetes.io/last-applied-configuration") + field(2, R"({"data":{"user":"c2hvcA=="}})");
  const std::string secret = stored("v1", "Secret", field(1, field(1, "keys") + field(12, annotation)) + field(2, field(1, "user") + field(2, "shop")) +
                                                        field(4, field(1, "more") + field(2, "hidden")));
  const std::string starred = to_yaml(describe("/registry/secrets/shop/keys", secret, Secrets::kStarred));
  CHECK(starred.find("c2hvcA") == std::string::npos);
  CHECK(starred.find("hidden") == std::string::npos);
  CHECK(starred.find("data:\n  user: '***'\n") != std::string::npos);
  CHECK(shown(secret).find("data:\n  user: c2hvcA==\n") != std::string::npos);
  // A damaged object may be a Secret.
  const std::string damaged = secret.substr(0, secret.size() - 20) + "password";
  CHECK(read_value(damaged).what == Value::What::kDamaged);
  CHECK(to_yaml(describe("k", damaged, Secrets::kStarred)).find("c2hvc") == std::string::npos);
  CHECK(to_yaml(describe("k", damaged, Secrets::kStarred)).find("value") == std::string::npos);
}

TEST_CASE("kubernetes: hostile values are refused in bounded time") {
  // Schemas can be nested without an end.
  std::string schema;
  for (int i = 0; i < 1'000; ++i) schema = field(28, schema);
  const std::string version = field(1, "v1") + field(4, field(1, schema));
  const Value deep = read_value(stored("apiextensions.k8s.io/v1", "CustomResourceDefinition", field(2, field(7, version))));
  CHECK(deep.what == Value::What::kDamaged);
  CHECK(deep.problem.find("nested") != std::string::npos);
  CHECK(read_value(std::string(100'000, '[')).what == Value::What::kOther);
  CHECK(read_value(R"({"apiVersion":"v1","kind":"X","a":)" + std::string(100'000, '[')).what == Value::What::kOther);
  // Two bytes for a container that has several fields.
  std::string containers;
  for (int i = 0; i < 700'000; ++i) containers += std::string("\x12\0", 2);
  CHECK(read_value(stored("v1", "Pod", field(2, containers))).what == Value::What::kDamaged);
  // Very many unknown fields.
  std::string unknown;
  for (unsigned i = 1'000; i < 300'000; ++i) unknown += field(i, 1);
  CHECK(read_value(stored("v1", "Pod", unknown)).what == Value::What::kObject);
}

}  // namespace etcdpp::kubernetes
