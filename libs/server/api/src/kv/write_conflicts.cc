#include "write_conflicts.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

namespace etcdpp::server {

namespace {

using etcdserverpb::RequestOp;
using RequestOps = google::protobuf::RepeatedPtrField<RequestOp>;

/// All writes in the order of the checks. In each list, the deletions come first, then the nested transactions, and
/// then the puts. While one branch of a transaction is checked, the other one is hidden. The smaller one is hidden and
/// shown again, so this happens O(log n) times for each write.
class Writes {
 public:
  explicit Writes(const RequestOps& operations) { gather(operations); }

  bool clash() {
    if (keys_.empty() || writes_.size() < 2) return false;
    std::ranges::sort(keys_);
    const auto same = std::ranges::unique(keys_);
    keys_.erase(same.begin(), same.end());
    for (Write& write : writes_) place(write);
    puts_.resize(keys_.size());
    deletions_.resize(keys_.size() + 1);
    return clash(Part{0, writes_.size(), 0, txns_.size()});
  }

 private:
  struct Write {
    std::string_view key, range_end;
    bool put;
    // The positions in the sorted list of keys: for a put, that of its key; for a deletion, the keys that it covers.
    std::uint32_t first = 0, last = 0;
  };
  struct Txn {
    std::size_t begin, otherwise, end;           // the writes of the first and of the second branch
    std::size_t txns_of_otherwise, behind_txns;  // the nested transactions
  };
  struct Part {
    std::size_t begin, end;
    std::size_t txn, txn_end;
    std::size_t size() const { return end - begin; }
  };

  void gather(const RequestOps& operations) {
    for (const RequestOp& op : operations)
      if (op.has_request_delete_range()) {
        const auto& deletion = op.request_delete_range();
        writes_.push_back({deletion.key(), deletion.range_end(), false});
      }
    for (const RequestOp& op : operations) {
      if (!op.has_request_txn()) continue;
      const std::size_t at = txns_.size();
      txns_.push_back({.begin = writes_.size(), .otherwise = 0, .end = 0, .txns_of_otherwise = 0, .behind_txns = 0});
      gather(op.request_txn().success());
      txns_[at].otherwise = writes_.size();
      txns_[at].txns_of_otherwise = txns_.size();
      gather(op.request_txn().failure());
      txns_[at].end = writes_.size();
      txns_[at].behind_txns = txns_.size();
    }
    for (const RequestOp& op : operations)
      if (op.has_request_put()) {
        writes_.push_back({op.request_put().key(), {}, true});
        keys_.push_back(op.request_put().key());
      }
  }

  std::uint32_t place_of(std::string_view key) const { return static_cast<std::uint32_t>(std::ranges::lower_bound(keys_, key) - keys_.begin()); }
  void place(Write& write) const {
    write.first = write.last = place_of(write.key);
    if (write.put || write.range_end.empty()) {
      write.last += write.first < keys_.size() && keys_[write.first] == write.key;
    } else if (write.range_end > write.key) {
      write.last = place_of(write.range_end);
    }
  }

  bool clash(Part part) {
    std::size_t at = part.begin;
    for (std::size_t txn = part.txn; txn < part.txn_end; txn = txns_[txn].behind_txns) {
      const Txn& here = txns_[txn];
      if (clash_without_txns(at, here.begin)) return true;
      Part small{here.begin, here.otherwise, txn + 1, here.txns_of_otherwise};
      Part large{here.otherwise, here.end, here.txns_of_otherwise, here.behind_txns};
      if (small.size() > large.size()) std::swap(small, large);
      if (small.size() > 0) {
        if (clash(small)) return true;
        show(small, -1);
      }
      if (large.size() > 0 && clash(large)) return true;
      show(small, +1);
      at = here.end;
    }
    return clash_without_txns(at, part.end);
  }
  bool clash_without_txns(std::size_t begin, std::size_t end) {
    for (std::size_t i = begin; i < end; ++i) {
      const Write& write = writes_[i];
      if (write.put && (puts_[write.first] != 0 || deleted(write.first))) return true;
      show(write, +1);
    }
    return false;
  }
  void show(const Part& part, int times) {
    for (std::size_t i = part.begin; i < part.end; ++i) show(writes_[i], times);
  }
  void show(const Write& write, int times) {
    if (write.put) {
      puts_[write.first] += times;
    } else if (write.first < write.last) {
      add(write.first, times);
      add(write.last, -times);
    }
  }

  // Updates a Fenwick tree. The sum up to a key is the number of deletions that cover it.
  void add(std::size_t key, int times) {
    for (std::size_t i = key + 1; i <= deletions_.size(); i += i & (~i + 1)) deletions_[i - 1] += times;
  }
  bool deleted(std::size_t key) const {
    int sum = 0;
    for (std::size_t i = key + 1; i > 0; i &= i - 1) sum += deletions_[i - 1];
    return sum != 0;
  }

  std::vector<Write> writes_;
  std::vector<Txn> txns_;
  std::vector<std::string_view> keys_;  // the keys of puts, sorted
  std::vector<int> puts_;               // how many visible puts each key has
  std::vector<int> deletions_;
};

}  // namespace

bool writes_a_key_twice(const RequestOps& operations) { return Writes(operations).clash(); }

}  // namespace etcdpp::server
