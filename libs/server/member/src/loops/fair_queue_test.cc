#include <etcdpp/member/loops/fair_queue.h>

#include <string>

#include <doctest/doctest.h>

namespace etcdpp::server {
namespace {

std::string serve_all(FairQueue<char>& queue) {
  std::string order;
  while (const auto item = queue.pop()) order += *item;
  CHECK(queue.cost() == 0);
  return order;
}

TEST_CASE("fair queue: connections get equal shares of the cost, and each keeps its order") {
  FairQueue<char> queue;
  for (const char item : {'A', 'B', 'C'}) queue.push(1, 20, item);
  for (const char item : {'a', 'b', 'c', 'd'}) queue.push(2, 10, item);
  queue.push(1, 1, 'D');
  CHECK(queue.at(queue.first_of(1)) == 'A');
  CHECK(queue.at(queue.newest_of_heaviest()) == 'D');
  CHECK(serve_all(queue) == "aAbcBdCD");
}

TEST_CASE("fair queue: a stream of new connections does not starve an expensive item") {
  FairQueue<char> queue;
  queue.push(1, 100, 'A');
  for (std::uint64_t connection = 2; connection < 11; ++connection) {
    queue.push(connection, 10, 'x');
    CHECK(*queue.pop() == 'x');
  }
  queue.push(11, 10, 'x');
  CHECK(serve_all(queue) == "Ax");
}

TEST_CASE("fair queue: erased items cost their connection nothing") {
  FairQueue<char> queue;
  const auto first = queue.push(1, 1000, 'x');
  queue.push(1, 10, 'A');
  queue.push(1, 1000, 'x');
  queue.push(1, 10, 'B');
  queue.push(2, 30, 'a');
  CHECK(queue.erase(first).has_value());
  CHECK(!queue.erase(first).has_value());
  CHECK(queue.erase_if([](char item) { return item == 'x'; }).size() == 1);
  CHECK(serve_all(queue) == "ABa");
}

}  // namespace
}  // namespace etcdpp::server
