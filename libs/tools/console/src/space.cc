#include "space.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "branches.h"
#include "readable.h"

namespace etcdpp::console {

namespace {

using inspect::database::Usage;

constexpr std::size_t kOuterParts = 60;
constexpr std::size_t kInnerParts = 24;
/// If keys only look like those of Kubernetes, there may be as many pairs of resource and namespace as keys.
constexpr std::size_t kMaxPairs = 100'000;

Json part_json(std::string name, const Usage& usage) {
  return {{"name", std::move(name)}, {"bytes", usage.bytes},          {"live", usage.live_bytes},
          {"keys", usage.live_keys}, {"deleted", usage.deleted_keys}, {"revisions", usage.revisions}};
}

/// Keeps the largest of any number of parts, and the sum of the others.
template <typename What>
class LargestParts {
 public:
  explicit LargestParts(std::size_t most) : most_(most) {}

  void add(const What& what, const Usage& usage) {
    total_ += usage;
    parts_.push_back({what, usage});
    std::push_heap(parts_.begin(), parts_.end(), larger);
    if (parts_.size() <= most_) return;
    std::pop_heap(parts_.begin(), parts_.end(), larger);
    rest_ += parts_.back().usage;
    ++left_out_;
    parts_.pop_back();
  }

  const Usage& total() const { return total_; }

  /// The largest comes first, and the sum of the others last.
  Json take(const std::function<Json(const What&, const Usage&)>& describe) {
    std::sort_heap(parts_.begin(), parts_.end(), larger);
    Json parts = Json::array();
    for (const Part& part : parts_) parts.push_back(describe(part.what, part.usage));
    if (left_out_ > 0) {
      parts.push_back(part_json("", rest_));
      parts.back()["others"] = left_out_;
    }
    return parts;
  }

 private:
  struct Part {
    What what;
    Usage usage;
  };
  static bool larger(const Part& a, const Part& b) { return a.usage.bytes > b.usage.bytes; }

  const std::size_t most_;
  std::vector<Part> parts_;
  Usage total_, rest_;
  std::uint64_t left_out_ = 0;
};

/// The parts below a prefix, with the parts of those if `deeper`.
Json by_prefix(const KeyCatalog& catalog, base::BytesView prefix, bool deeper) {
  LargestParts<Branch> largest(deeper ? kOuterParts : kInnerParts);
  for_each_branch(catalog, prefix, [&](const Branch& branch) {
    Usage usage;
    for (std::size_t position = branch.first; position < branch.end; ++position) usage += catalog.key(position).usage();
    largest.add(branch, usage);
  });
  Json whole = part_json(readable_line(prefix), largest.total());
  whole["parts"] = largest.take([&](const Branch& branch, const Usage& usage) {
    Json part = deeper && branch.is_folder ? by_prefix(catalog, branch.name, false) : part_json("", usage);
    part["name"] = name_of(branch.name.size() > prefix.size() ? branch.name.substr(prefix.size()) : branch.name);
    if (branch.is_folder) {
      part["opens"] = {{"by", "prefix"}, {"prefix", readable_line(branch.name)}};
    } else {
      part["key"] = name_of(branch.name);
    }
    return part;
  });
  return whole;
}

/// The usage of each pair of a resource and a namespace. Keys of another form have neither.
class ObjectUsage {
 public:
  ObjectUsage(const KeyCatalog& catalog, const kubernetes::Layout& layout, bool namespaces_first)
      : layout_(layout), namespaces_first_(namespaces_first) {
    std::pair<base::BytesView, base::BytesView> last;
    Usage* usage = nullptr;
    for (std::size_t position = 0, pairs = 0; position < catalog.size(); ++position) {
      const KeyCatalog::Key key = catalog.key(position);
      const base::BytesView head = key.name.substr(0, kLongestName);
      const std::pair place(layout.resource_of(head), layout.namespace_of(head));
      if (!usage || place != last) {
        last = place;
        const auto [resource, name_space] = ++pairs > kMaxPairs ? decltype(last)() : place;
        usage = namespaces_first ? &pairs_[name_space][resource] : &pairs_[resource][name_space];
      }
      *usage += key.usage();
    }
  }

  Json whole() const {
    LargestParts<base::BytesView> largest(kOuterParts);
    for (const auto& [outer, inner] : pairs_) {
      Usage sum;
      for (const auto& each : inner) sum += each.second;
      largest.add(outer, sum);
    }
    Json all = part_json("", largest.total());
    all["parts"] = largest.take([&](base::BytesView outer, const Usage&) { return part(outer, kInnerParts); });
    return all;
  }

  /// One resource with its namespaces, or one namespace with its resources.
  Json part(base::BytesView outer, std::size_t most) const {
    LargestParts<base::BytesView> largest(most);
    if (const auto found = pairs_.find(outer); found != pairs_.end())
      for (const auto& [inner, usage] : found->second) largest.add(inner, usage);
    Json json = part_json(label(outer, namespaces_first_), largest.total());
    json["parts"] = largest.take([&](base::BytesView inner, const Usage& usage) {
      Json each = part_json(label(inner, !namespaces_first_), usage);
      each["opens"] = namespaces_first_ ? question_for(inner, outer) : question_for(outer, inner);
      return each;
    });
    if (!namespaces_first_) {
      json["opens"] = question_for(outer, "");
    } else if (!outer.empty()) {
      json["opens"] = {{"by", "namespace"}, {"namespace", readable_line(outer)}};
    }
    return json;
  }

 private:
  static std::string label(base::BytesView name, bool is_namespace) {
    return !name.empty() ? readable_line(name) : is_namespace ? "(no namespace)" : "(other keys)";
  }

  Json question_for(base::BytesView resource, base::BytesView name_space) const {
    if (resource.empty()) return {{"by", "prefix"}};
    std::string prefix = layout_.prefix() + std::string(resource) + "/";
    if (!name_space.empty()) prefix += std::string(name_space) + "/";
    return {{"by", "prefix"}, {"prefix", readable_line(prefix)}};
  }

  const kubernetes::Layout& layout_;
  const bool namespaces_first_;
  std::map<base::BytesView, std::map<base::BytesView, Usage>> pairs_;
};

/// The prefix that all keys have, up to its last slash.
base::BytesView only_folder(const KeyCatalog& catalog) {
  if (catalog.size() == 0) return {};
  const base::BytesView first = catalog.key(0).name.substr(0, kLongestName);
  const base::BytesView common(first.begin(), std::ranges::mismatch(first, catalog.key(catalog.size() - 1).name).in1);
  return common.substr(0, common.rfind('/') + 1);
}

}  // namespace

Answer divide_space(const KeyStore& store, const kubernetes::Layout& layout, const Question& question) {
  const KeyCatalog& catalog = store.catalog();
  const auto [first_object, objects_end] = catalog.with_prefix(layout.prefix());
  const bool has_objects = first_object != objects_end;
  const base::Bytes prefix = bytes_of(parameter(question, "prefix"));
  const base::Bytes name_space = bytes_of(parameter(question, "namespace"));
  std::string_view by = parameter(question, "by");
  if (by != "prefix" && by != "namespace") by = "resource";
  if (!has_objects || !prefix.empty()) by = "prefix";

  Json whole;
  if (by == "prefix") {
    whole = by_prefix(catalog, prefix.empty() ? only_folder(catalog) : base::BytesView(prefix), true);
  } else {
    const ObjectUsage usage(catalog, layout, by == "namespace");
    whole = by == "namespace" && !name_space.empty() ? usage.part(name_space, kOuterParts) : usage.whole();
  }
  return Json{{"by", by},
              {"kubernetes", has_objects},
              {"newest", catalog.revision()},
              {"compacted", catalog.compacted()},
              {"compaction", store.compaction_command()},
              {"caveats", store.caveats()},
              {"whole", std::move(whole)}};
}

}  // namespace etcdpp::console
