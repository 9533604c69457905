// Answers each line of the input with one line. tests/interop/authcompat asks the same of Go and of etcd's packages.
//
//   sort KEY...                  the order of the keys after Go's sort
//   tree KEY END... ? KEY END... for each range after the "?", whether those before it cover it: 1 or 0
//   reload                       the State from the rows that were written so far
//   entry REQUEST KEY...         applies the request, and prints the verdict and all rows. The keys are those of lease
//   1
//
// Bytes are in base64 after a colon, so that an empty string is a word too.
#include <algorithm>
#include <iostream>
#include <map>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/auth/changes.h>
#include <etcdpp/auth/checks.h>
#include <etcdpp/base/assert.h>
#include <etcdpp/base/base64.h>

#include "go_sort.h"
#include "interval_tree.h"

namespace etcdpp::auth {
namespace {

using Words = std::vector<std::string>;

/// Reads up to the end of the line, or to a "?".
Words read_words(std::istream& line) {
  Words words;
  for (std::string word; line >> word && word != "?";) {
    const bool decoded = base::decode_base64(std::string_view(word).substr(1), words.emplace_back());
    ETCDPP_ASSERT(decoded, "a word is not base64");
  }
  return words;
}

void print_order(const Words& keys) {
  const std::vector<std::string_view> views(keys.begin(), keys.end());
  for (const std::size_t from : order_of_go_sort(views)) std::cout << from << ' ';
}

void print_coverage(std::istream& line) {
  const Words granted = read_words(line);
  const Words asked = read_words(line);
  std::vector<Interval> intervals;
  std::vector<const Interval*> pointers;
  intervals.reserve(granted.size() / 2);
  for (std::size_t i = 0; i + 1 < granted.size(); i += 2)
    pointers.push_back(&intervals.emplace_back(Interval::of(granted[i], granted[i + 1])));
  const IntervalTree tree(pointers);
  for (std::size_t i = 0; i + 1 < asked.size(); i += 2) std::cout << tree.covers(asked[i], asked[i + 1]);
}

class Store {
 public:
  Store() { write(revision_row(1)); }

  void reload() {
    StateLoader loader;
    for (const auto& [place, value] : rows_) loader.add(place.first, place.second, value);
    state_ = std::move(loader).finish();
  }

  void print_entry(const Words& words) {
    const base::Result<> verdict = apply(words);
    std::cout << (verdict ? "ok" : verdict.error().message());
    for (const auto& [place, value] : rows_)
      std::cout << " :" << base::base64(place.second) << " :" << base::base64(value);
  }

 private:
  base::Result<> apply(const Words& words) {
    etcdserverpb::InternalRaftRequest request;
    const bool parsed = request.ParseFromString(words.at(0));
    ETCDPP_ASSERT(parsed, "the word after `entry` is no request");
    ETCDPP_TRY(check_entry(*state_, request, [&](std::int64_t lease, const auto& holds) {
      return lease != 1 || std::all_of(words.begin() + 1, words.end(), holds);
    }));
    ETCDPP_ASSIGN(const Change made, change(*state_, request, nullptr));
    if (made.next) state_ = made.next;
    for (const Row& row : made.rows) write(row);
    return {};
  }

  void write(const Row& row) {
    if (row.value) {
      rows_[{row.table, row.key}] = *row.value;
    } else {
      rows_.erase({row.table, row.key});
    }
  }

  std::shared_ptr<const State> state_ = std::make_shared<const State>();
  std::map<std::pair<Table, std::string>, std::string> rows_;
};

}  // namespace
}  // namespace etcdpp::auth

int main() {
  using namespace etcdpp::auth;
  std::ios::sync_with_stdio(false);
  Store store;
  for (std::string text; std::getline(std::cin, text); std::cout << '\n') {
    std::istringstream line(text);
    std::string command;
    line >> command;
    if (command == "sort") {
      print_order(read_words(line));
    } else if (command == "tree") {
      print_coverage(line);
    } else if (command == "reload") {
      store.reload();
    } else if (command == "entry") {
      store.print_entry(read_words(line));
    } else {
      std::cerr << "auth_transcript: unknown command: " << command << '\n';
      return 2;
    }
  }
}
