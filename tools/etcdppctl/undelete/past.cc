#include "past.h"

#include <utility>

namespace etcdpp::ctl::undelete {
namespace {

void continue_life(Life& life, std::int64_t created, const std::shared_ptr<const Version>& version,
                   const Deduction& deduced) {
  if (life.created == kUnknownRevision || (created == kUnknownRevision && !deduced.creates)) life.created = created;
  if (life.created != created) life = {.created = created};
  const Object& object = version->object;
  if (object.terminating != life.terminating) life.ended = object.terminating ? version->revision : 0;
  life.terminating = object.terminating;
  // The deletion of a volume begins when it is released.
  if (object.terminating || (object.released && life.version)) return;
  life.version = version;
  life.uncertain_value = deduced.uncertain;
}

}  // namespace

void Past::put(const mvcc::KeyValue& kv, const Deduction& deduced) {
  const std::int64_t revision = kv.mod_revision;
  if (!wish_.concerns(kv.key) || (wish_.revision > 0 && revision > wish_.revision)) return;
  const auto version = std::make_shared<const Version>(
      Version{base::Bytes(kv.value), revision, kv.lease, read_object(kv.value), deduced.exact_revision});
  const base::Bytes key(kv.key);
  const auto known = living_.find(key);
  const bool creates = deduced.creates || kv.create_revision == revision;
  const bool marks = version->object.terminating && (known == living_.end() || !known->second.terminating);

  if (wish_.names(key) && creates) note_creation(revision);
  if (wish_.names(key) && marks) note_end(revision);
  if (wish_.for_namespace() && key == wish_.namespace_key()) {
    if (marks) before_namespace_deletion_ = Moment{revision - 1, living_};
    // A database repeats the last put of the WAL before it.
    const bool changes = known != living_.end() && !(known->second.created == kUnknownRevision &&
                                                     known->second.version && known->second.version->value == kv.value);
    if (version->object.encrypted() && changes && !guess_) guess_ = Moment{revision - 1, living_, true};
  }

  continue_life(living_[key], kv.create_revision, version, deduced);
  for (std::optional<Moment>* moment : {&before_namespace_deletion_, &guess_})
    if (*moment && revision <= (*moment)->revision)
      continue_life((*moment)->lives[key], kv.create_revision, version, deduced);
}

void Past::erase(base::BytesView key, std::int64_t revision, const std::string& uncertain) {
  if (!wish_.concerns(key) || (wish_.revision > 0 && revision > wish_.revision)) return;
  const base::Bytes name(key);
  // After a deletion that a WAL has told, a second one is the same, or it is the one that really happened.
  const auto earlier = deleted_.find(name);
  const bool repeats =
      !living_.contains(name) && earlier != deleted_.end() && earlier->second.created == kUnknownRevision;
  Life life = repeats ? earlier->second : living_[name];
  life.uncertain_deletion = uncertain;
  if (wish_.names(key)) note_end(revision);
  if (wish_.for_namespace() && key == wish_.namespace_key()) note_namespace_deletion(life, revision);
  living_.erase(name);
  life.ended = revision;
  deleted_[name] = std::move(life);
}

void Past::doubt(base::BytesView key, const std::string& why) {
  for (Lives* lives : {&living_, &deleted_})
    if (const auto found = lives->find(key); found != lives->end()) found->second.uncertain_value = why;
}

void Past::doubt_all(const std::string& why) {
  for (Lives* lives : {&living_, &deleted_})
    for (auto& each : *lives) each.second.uncertain_value = why;
  for (std::optional<Moment>* moment : {&before_namespace_deletion_, &guess_})
    if (*moment)
      for (auto& each : (*moment)->lives) each.second.uncertain_value = why;
}

void Past::note_creation(std::int64_t revision) {
  if (revision <= last_creation_) return;
  earlier_creation_ = std::exchange(last_creation_, revision);
  // Kubernetes creates nothing in a namespace that it is deleting.
  if (guess_ && revision > guess_->revision) guess_.reset();
}

void Past::note_end(std::int64_t revision) {
  if (revision <= last_end_) return;
  last_end_ = revision;
  // A transaction may create one key and delete another.
  before_last_deletion_ = last_creation_ < revision ? last_creation_ : earlier_creation_;
}

void Past::note_namespace_deletion(const Life& life, std::int64_t revision) {
  if (life.terminating) return;
  if (guess_) {
    before_namespace_deletion_ = std::exchange(guess_, std::nullopt);
    return;
  }
  // Somebody has deleted the keys without asking the API server.
  Moment moment{revision - 1, living_};
  for (const auto& [key, ended] : deleted_)
    if (ended.ended > before_last_deletion_) moment.lives.emplace(key, ended);
  before_namespace_deletion_ = std::move(moment);
}

}  // namespace etcdpp::ctl::undelete
