#include <doctest/doctest.h>

#include <string>
#include <utility>

#include <etcdpp/kubernetes/yaml.h>

#include "key_order.h"
#include "scalar_style.h"

namespace etcdpp::kubernetes {

TEST_CASE("yaml: strings that mean something else in YAML 1.1 are in quotes") {
  for (const char* trap : {"", "yes", "No", "on", "n", "Y", "null", "~", "true", "1", "-1", "+5", "1e3", "1.5", ".5", "5.", "0x1f", "0b11", "0o17", "017", "08",
                           "1_000", "12:30", "1:20:59", "2021-01-01", "2021-1-2", "2021-01-01T00:00:00Z", "2021-01-01 10:00:00", ".inf", "-.inf", ".nan", "<<",
                           "18446744073709551616"}) {
    CAPTURE(trap);
    CHECK(to_yaml(trap) == "\"" + std::string(trap) + "\"\n");
  }
  for (const char* plain : {"web", "v1", "1.2.3", "0x", "1:99", "2021-13-01", "2021-02-30", "2021-01-01T99:00:00Z", "10.0.0.7", "500m", "a:b", "a#b", "yes!", "-a",
                            "c++", "1e", "0b12", "2021", "=", "e3", "-", "\xc3\xbc"}) {
    CAPTURE(plain);
    if (std::string(plain) == "2021") CHECK(to_yaml(plain) == "\"2021\"\n");
    else if (std::string(plain) == "-") CHECK(to_yaml(plain) == "'-'\n");
    else CHECK(to_yaml(plain) == std::string(plain) + "\n");
  }
}

TEST_CASE("yaml: strings with characters of YAML, spaces and controls") {
  CHECK(to_yaml("a: b") == "'a: b'\n");
  CHECK(to_yaml("it's: b") == "'it''s: b'\n");
  CHECK(to_yaml("*x") == "'*x'\n");
  CHECK(to_yaml(" a") == "' a'\n");
  CHECK(to_yaml("a #b") == "'a #b'\n");
  CHECK(to_yaml("{}") == "'{}'\n");
  CHECK(to_yaml("---") == "'---'\n");
  CHECK(to_yaml("a\tb") == "\"a\\tb\"\n");
  CHECK(to_yaml("\x1b[2J\x7f\xc2\x9b") == "\"\\e[2J\\x7F\\x9B\"\n");
  CHECK(to_yaml("\xf0\x9f\x98\x80") == "\"\\U0001F600\"\n");
  CHECK(to_yaml("\xff" "a") == "\xef\xbf\xbd" "a\n");
  CHECK(to_yaml(std::string("a\0b", 3)) == "\"a\\0b\"\n");
}

TEST_CASE("yaml: several lines are a block, if a block can hold them") {
  const auto in_map = [](const char* text) {
    Node node;
    node.add("a", text);
    node.add("b", std::int64_t{1});
    return to_yaml(node);
  };
  CHECK(in_map("x\ny") == "a: |-\n  x\n  y\nb: 1\n");
  CHECK(in_map("x\ny\n") == "a: |\n  x\n  y\nb: 1\n");
  CHECK(in_map("x\n\n\n") == "a: |+\n  x\n\n\nb: 1\n");
  CHECK(in_map(" x\ny") == "a: |2-\n   x\n  y\nb: 1\n");
  CHECK(in_map("x \ny") == "a: \"x \\ny\"\nb: 1\n");
  CHECK(in_map("x\n\ty") == "a: \"x\\n\\ty\"\nb: 1\n");
  Node last;
  last.add("a", "x\n\n");
  CHECK(to_yaml(last) == "a: |+\n  x\n\n");
}

TEST_CASE("yaml: lists, maps, and long names") {
  Node inner;
  inner.add("x", Node::List{Node::List{"a", "b"}, Node::Map(), Node::List(), Node()});
  inner.add("z", 1.5);
  Node outer;
  outer.add("items", Node::List{inner, true});
  outer.add(std::string(129, 'k'), Node::List{"a"});
  CHECK(to_yaml(outer) ==
        "items:\n- x:\n  - - a\n    - b\n  - {}\n  - []\n  - null\n  z: 1.5\n- true\n? " + std::string(129, 'k') + "\n: - a\n");
  CHECK(to_yaml(1e6) == "1e+06\n");
  CHECK(to_yaml(123456.5) == "123456.5\n");
  CHECK(to_yaml(0.00001) == "1e-05\n");
}

TEST_CASE("yaml: names are in the order of people") {
  Node::Map members;
  for (const char* name : {"b", "a10", "a2", "B", "f:a", ".", "a02", "a", "1", "a2"}) members.push_back({name, {}});
  sort_members(members);
  std::string order;
  for (const Member& member : members) order += member.name + " ";
  CHECK(order == ". 1 B a a2 a02 a10 b f:a ");
}

TEST_CASE("yaml: documents are separated") {
  YamlStream stream;
  CHECK(stream.next("a") == "a\n");
  CHECK(stream.next("b") == "---\nb\n");
}

}  // namespace etcdpp::kubernetes
