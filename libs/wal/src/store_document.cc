// Writes etcd's former tree store as JSON (docs/formats/snap.md): the tree, the ring of its last 1,000 events, and its
// counters. It repeats the operations that would have created the store, numbered from 1.

#include <algorithm>
#include <map>
#include <memory>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/json_string.h>
#include <etcdpp/wal/snapshot_file.h>

#include "json_text.h"

namespace etcdpp::wal {

namespace {

constexpr std::size_t kEventCapacity = 1000;

class Document {
 public:
  Document() {
    for (const char* name : {"0", "1"}) root_.children[name] = std::make_unique<Node>();
  }

  // Missing parent directories are created as well.
  void put(const char* action, std::initializer_list<std::string> path, const std::string& value) {
    const std::string index = std::to_string(++operations_);
    Node* at = &root_;
    std::string full;
    for (const std::string& part : path) {
      full += "/" + part;
      auto& child = at->children[part];
      if (!child) child = std::make_unique<Node>(Node{operations_, {}, {}, true});
      at = child.get();
    }
    at->is_directory = false;
    at->value = value;
    events_.push_back("{\"action\":\"" + std::string(action) + "\",\"node\":{\"key\":" + base::json_string(full) + ",\"value\":" +
                      base::json_string(value) + ",\"modifiedIndex\":" + index + ",\"createdIndex\":" + index + "}}");
    (std::string_view(action) == "set" ? sets_ : creates_)++;
  }

  std::string json() const {
    const std::string last = std::to_string(operations_);
    std::string out = "{\"Root\":";
    append(root_, "/", out);
    out += ",\"WatcherHub\":{\"EventHistory\":{\"Queue\":{\"Events\":[";
    // In the ring, event i is in the slot (i - 1) modulo the capacity.
    std::vector<const std::string*> slots(kEventCapacity);
    for (std::size_t i = 0; i < events_.size(); ++i) slots[i % kEventCapacity] = &events_[i];
    for (std::size_t i = 0; i < kEventCapacity; ++i) {
      if (i > 0) out += ',';
      out += slots[i] ? *slots[i] : "null";
    }
    const std::size_t kept = std::min(events_.size(), kEventCapacity);
    const std::size_t back = events_.size() % kEventCapacity;
    const std::size_t front = kept < kEventCapacity ? 0 : back;
    out += "],\"Size\":" + std::to_string(kept) + ",\"Front\":" + std::to_string(front) + ",\"Back\":" + std::to_string(back) +
           ",\"Capacity\":" + std::to_string(kEventCapacity) + "},\"StartIndex\":" + std::to_string(events_.size() - kept + 1) +
           ",\"LastIndex\":" + last + "}},\"CurrentIndex\":" + last;
    out += ",\"Stats\":{\"getsSuccess\":0,\"getsFail\":1,\"setsSuccess\":" + std::to_string(sets_) +
           ",\"setsFail\":0,\"deleteSuccess\":0,\"deleteFail\":0,\"updateSuccess\":0,\"updateFail\":0,\"createSuccess\":" +
           std::to_string(creates_) +
           ",\"createFail\":0,\"compareAndSwapSuccess\":0,\"compareAndSwapFail\":0,\"compareAndDeleteSuccess\":0,"
           "\"compareAndDeleteFail\":0,\"expireCount\":0,\"watchers\":0},\"CurrentVersion\":2}";
    return out;
  }

 private:
  struct Node {
    std::uint64_t index = 0;
    std::string value;
    std::map<std::string, std::unique_ptr<Node>> children;
    bool is_directory = true;
  };

  // The recursion has at most five levels.
  static void append(const Node& node, const std::string& path, std::string& out) {
    const std::string index = std::to_string(node.index);
    out += "{\"Path\":" + base::json_string(path) + ",\"CreatedIndex\":" + index + ",\"ModifiedIndex\":" + index +
           ",\"ExpireTime\":\"0001-01-01T00:00:00Z\",\"Value\":" + base::json_string(node.value) + ",\"Children\":";
    if (!node.is_directory) {
      out += "null}";
      return;
    }
    out += '{';
    bool first = true;
    for (const auto& [name, child] : node.children) {
      if (!first) out += ',';
      first = false;
      out += base::json_string(name) + ":";
      append(*child, (path == "/" ? path : path + "/") + name, out);
    }
    out += "}}";
  }

  Node root_;
  std::vector<std::string> events_;
  std::uint64_t operations_ = 0;
  std::uint64_t sets_ = 0;
  std::uint64_t creates_ = 0;
};

}  // namespace

base::Bytes encode_store_document(std::span<const MemberRecord> members, std::span<const std::uint64_t> removed,
                                  const std::string& cluster_version) {
  Document document;
  for (const MemberRecord& member : members) {
    const std::string id = base::hex(member.id);
    document.put("create", {"0", "members", id, "raftAttributes"},
                 "{\"peerURLs\":" + quoted_list(member.peer_urls) + (member.is_learner ? ",\"isLearner\":true}" : "}"));
    if (member.client_urls.empty()) continue;
    const std::string name = member.name.empty() ? "" : "\"name\":" + base::json_string(member.name) + ",";
    document.put("set", {"0", "members", id, "attributes"}, "{" + name + "\"clientURLs\":" + quoted_list(member.client_urls) + "}");
  }
  for (const std::uint64_t id : removed) document.put("create", {"0", "removed_members", base::hex(id)}, "");
  if (!cluster_version.empty()) document.put("set", {"0", "version"}, cluster_version);
  return document.json();
}

}  // namespace etcdpp::wal
