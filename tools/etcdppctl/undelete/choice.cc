#include "choice.h"

#include <algorithm>
#include <set>
#include <utility>

namespace etcdpp::ctl::undelete {
namespace {

constexpr const char* kOlderSource = "--from reads an older snapshot, an archive or a data directory";

/// Whether the cluster has lost this life after the source had ended, or is about to lose it.
bool has_vanished(const base::Bytes& key, const Life& life, const Present& present) {
  const auto now = present.find(key);
  return !life.terminating &&
         (now == present.end() || !life.continues_as(now->second.created) || now->second.object.terminating);
}

std::string older_file_remark(const Span& span) {
  return "The source ends at revision " + std::to_string(span.newest) +
         ", before the deletion. It lacks what was changed in between.";
}

Choice last_deletion(const Past& past, const Span& span, const Present& present) {
  Choice choice;
  for (const auto& [key, life] : past.living())
    if (span.from_file && has_vanished(key, life, present)) choice.wanted.emplace(key, life);
  const bool after_source =
      std::ranges::any_of(choice.wanted, [](const auto& each) { return each.second.uncertain_value.empty(); });
  if (after_source) choice.remarks.push_back(older_file_remark(span));
  if (after_source && !past.wish().all) return choice;
  const std::int64_t before = past.wish().all ? 0 : past.before_last_deletion();
  for (const Lives* lives : {&past.living(), &past.deleted()})
    for (const auto& [key, life] : *lives)
      if (life.ended > before) choice.wanted.emplace(key, life);
  return choice;
}

std::expected<Choice, std::string> before_namespace_deletion(const Past& past, const Span& span,
                                                             const Present& present) {
  const std::string key = past.wish().namespace_key(), name = base::printable(past.wish().name_space);
  const std::optional<Moment>& moment = past.before_namespace_deletion();
  const auto living = past.living().find(key);
  Choice choice;
  if (span.from_file && living != past.living().end() && (!moment || has_vanished(key, living->second, present))) {
    choice = {past.living(), {older_file_remark(span)}};
  } else if (!moment) {
    const auto now = present.find(key);
    if (now == present.end() || now->second.object.terminating) return choice;
    return std::unexpected("the namespace " + name +
                           " exists, and the source knows no deletion of it; for objects that were deleted in it, add "
                           "--rev with a revision from before that, or --all");
  } else if (moment->revision < span.oldest) {
    return std::unexpected("the deletion of the namespace " + name + " began before the compaction at revision " +
                           std::to_string(span.oldest) + "; " + kOlderSource + ", and --all brings back what is left");
  } else {
    const std::string revision = std::to_string(moment->revision);
    choice.wanted = moment->lives;
    choice.wanted.try_emplace(key);
    choice.remarks.push_back(moment->guessed
                                 ? "The namespace is encrypted. Its deletion seems to have begun after revision " +
                                       revision + "; --rev chooses another one."
                                 : "The deletion of the namespace began after revision " + revision + ".");
  }
  // These objects were on their way out before the namespace was.
  std::erase_if(choice.wanted, [](const auto& each) { return each.second.terminating; });
  return choice;
}

/// Of the objects that are in no namespace, this keeps those that belong to the wished one.
void keep_what_belongs(Lives& lives, const Wish& wish) {
  std::set<base::Bytes> needed;
  for (const auto& [key, life] : lives) {
    if (!wish.names(key)) continue;
    for (base::Bytes& other : needed_by(key, life, wish.layout)) needed.insert(std::move(other));
  }
  const auto is_namespace = [&](const Owner& owner) {
    return owner.kind == "Namespace" && owner.name == wish.name_space;
  };
  std::erase_if(lives, [&](const auto& each) {
    const auto& [key, life] = each;
    if (wish.names(key) || needed.contains(key)) return false;
    if (!life.version) return true;
    const Object& object = life.version->object;
    if (object.claim_namespace == wish.name_space && !object.released) return false;
    return std::ranges::none_of(object.owners, is_namespace);
  });
}

std::size_t deleted_earlier(const Past& past, const Lives& wanted) {
  std::size_t count = 0;
  for (const auto& [key, life] : past.deleted())
    if (life.version && past.wish().names(key) && !wanted.contains(key) && !past.living().contains(key)) ++count;
  return count;
}

std::string nothing_known(const Wish& wish, const Span& span) {
  const std::string key = "\"" + base::printable(wish.for_namespace() ? wish.namespace_key() : wish.key) + "\"";
  std::string text = wish.revision > 0 ? "the source knows nothing to bring back from revision " +
                                             std::to_string(wish.revision) + " for "
                                       : "the source knows no deletion of ";
  text += (wish.prefix ? "keys that begin with " : "the key ") + key;
  if (span.oldest > 0 && wish.revision == 0)
    text += " since the compaction at revision " + std::to_string(span.oldest) + "; " + kOlderSource;
  if (wish.for_namespace()) text += "; if the API server has another --etcd-prefix, name it with --storage-prefix";
  return text;
}

}  // namespace

std::vector<base::Bytes> keys_for_choice(const Past& past, const Span& span) {
  const Wish& wish = past.wish();
  if (wish.revision > 0) return {};
  if (wish.for_namespace() && !wish.all) return {wish.namespace_key()};
  std::vector<base::Bytes> keys;
  if (!span.from_file) return keys;
  for (const auto& [key, life] : past.living()) keys.push_back(key);
  return keys;
}

std::expected<Choice, std::string> choose(const Past& past, const Span& span, const Present& present) {
  const Wish& wish = past.wish();
  const std::string revision = "revision " + std::to_string(wish.revision);
  Choice choice;
  if (wish.revision > 0) {
    if (wish.revision < span.oldest)
      return std::unexpected(revision + " is before the compaction at revision " + std::to_string(span.oldest) + "; " +
                             kOlderSource);
    if (wish.revision > span.newest)
      return std::unexpected(revision + " is after the newest one of the source, " + std::to_string(span.newest));
    choice.wanted = past.living();
  } else if (wish.for_namespace() && !wish.all) {
    auto found = before_namespace_deletion(past, span, present);
    if (!found) return found;
    choice = *std::move(found);
  } else {
    choice = last_deletion(past, span, present);
  }
  if (wish.for_namespace()) keep_what_belongs(choice.wanted, wish);
  if (choice.wanted.empty()) return std::unexpected(nothing_known(wish, span));
  if (const std::size_t count = deleted_earlier(past, choice.wanted); count > 0 && wish.revision == 0)
    choice.remarks.push_back("Earlier deletions have removed " + keys_text(count) +
                             " more. --all brings those back too, and --rev the keys of one revision.");
  return choice;
}

std::vector<base::Bytes> needed_by(base::BytesView key, const Life& life, const Layout& layout) {
  std::vector<base::Bytes> keys;
  if (!life.version || !life.version->object.from_kubernetes || layout.resource_of(key).empty()) return keys;
  if (const auto name = layout.namespace_of(key); !name.empty()) keys.push_back(layout.namespace_key(name));
  if (base::Bytes definition = layout.definition_key(key); !definition.empty()) keys.push_back(std::move(definition));
  if (const std::string& name = life.version->object.volume; !name.empty()) keys.push_back(layout.volume_key(name));
  return keys;
}

std::string keys_text(std::size_t count) {
  return std::to_string(count) + (count == 1 ? " key" : " keys");
}

}  // namespace etcdpp::ctl::undelete
