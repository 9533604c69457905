#include <doctest/doctest.h>

#include <string>

#include <etcdpp/kubernetes/changes.h>
#include <etcdpp/kubernetes/yaml.h>

namespace etcdpp::kubernetes {

namespace {

std::string object(const std::string& kind, const std::string& rest) { return R"({"apiVersion":"v1","kind":")" + kind + "\"," + rest + "}"; }

std::string changed(const std::string& before, const std::string& after, Secrets secrets = Secrets::kStarred) {
  return to_yaml(differences("k", before, after, secrets, {"before", "after"}));
}

}  // namespace

TEST_CASE("kubernetes: a change names its field, and items by their names") {
  CHECK(changed(object("Pod", R"("spec":{"n":1,"containers":[{"name":"a","image":"x"},{"name":"b","image":"y"}]})"),
                object("Pod", R"("spec":{"containers":[{"name":"b","image":"z"},{"name":"a","image":"x"}],"m":{"p":[1]}})")) ==
        "- field: spec.containers[b].image\n  before: \"y\"\n  after: z\n- field: spec.n\n  before: 1\n- field: spec.m\n  after:\n    p:\n    - 1\n");
}

TEST_CASE("kubernetes: managed fields count only if nothing else has changed") {
  const auto pod = [](const char* manager, const char* label) {
    return object("Pod", std::string(R"("metadata":{"managedFields":[")") + manager + R"("],"labels":{"example.com/a":")" + label + "\"}}");
  };
  CHECK(changed(pod("x", "1"), pod("z", "2")) == "- field: metadata.labels[example.com/a]\n  before: \"1\"\n  after: \"2\"\n");
  CHECK(changed(pod("x", "1"), pod("z", "1")) == "- field: metadata.managedFields[0]\n  before: x\n  after: z\n");
  CHECK(changed(pod("x", "1"), pod("x", "1")) == "[]\n");
}

TEST_CASE("kubernetes: changes of a Secret show which entry differs, but not its contents") {
  const auto secret = [](const char* password) { return object("Secret", std::string(R"("data":{"user":"YQ==","password":")") + password + "\"}"); };
  CHECK(changed(secret("aaaa"), secret("bbbb")) == "- field: data.password\n  before: '***'\n  after: '*** (changed)'\n");
  CHECK(changed(secret("aaaa"), secret("bbbb"), Secrets::kShown) == "- field: data.password\n  before: aaaa\n  after: bbbb\n");
}

TEST_CASE("kubernetes: a history shows the first value, and then what changes") {
  ValueHistory history("k", Secrets::kStarred);
  const auto put = [&](const char* value) {
    Node record;
    history.put(value, record);
    return to_yaml(record);
  };
  CHECK(put("a") == "object:\n  key: k\n  value: a\n");
  CHECK(put("b") == "changes:\n- field: value\n  before: a\n  after: b\n");
  history.erase();
  CHECK(put("c") == "object:\n  key: k\n  value: c\n");
}

}  // namespace etcdpp::kubernetes
