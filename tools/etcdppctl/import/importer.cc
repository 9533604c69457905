#include "importer.h"

#include <map>
#include <memory>
#include <string_view>
#include <utility>

namespace etcdpp::ctl {
namespace {

constexpr std::size_t kBatchKeys = 1024;
constexpr std::size_t kBatchBytes = std::size_t{8} << 20;

}  // namespace

base::Result<> Importer::add(FileKey&& key) {
  if (key.lease != 0 && !options_.include_leased) {
    report_(key.key, Fate::kLeased, false);
    return {};
  }
  // A transaction cannot put a key twice.
  if (batch_.size() == kBatchKeys || bytes_ >= kBatchBytes || names_.contains(key.key)) ETCDPP_TRY(flush());
  names_.insert(key.key);
  bytes_ += key.key.size() + key.value.size();
  batch_.push_back(std::move(key));
  return {};
}

base::Result<> Importer::flush() {
  std::vector<FileKey> batch = std::exchange(batch_, {});
  const std::vector<base::Bytes> names(names_.begin(), names_.end());
  names_.clear();
  bytes_ = 0;

  std::map<std::string_view, const FileKey*> by_name;
  undelete::Leases leases;
  for (const FileKey& key : batch) {
    by_name.emplace(key.key, &key);
    if (key.lease != 0) leases.insert(key.lease);
  }
  std::map<base::Bytes, bool> has_same_value;
  ETCDPP_TRY(target_.read_values(names, [&](const base::Bytes& key, const base::Bytes& value) {
    if (const auto wanted = by_name.find(key); wanted != by_name.end())
      has_same_value[key] = wanted->second->value == value;
  }));
  ETCDPP_ASSIGN(leases, target_.look_up(leases));

  std::vector<undelete::Step> steps;
  for (FileKey& key : batch) {
    const auto present = has_same_value.find(key.key);
    if (present != has_same_value.end() && (present->second || !options_.overwrite)) {
      report_(key.key, present->second ? Fate::kSame : Fate::kExists, false);
      continue;
    }
    auto version = std::make_shared<const undelete::Version>(undelete::Version{std::move(key.value), 0, key.lease, {}});
    steps.push_back({.key = std::move(key.key),
                     .life = {.version = std::move(version)},
                     .fate = options_.overwrite ? undelete::Fate::kOverwrite : undelete::Fate::kRestore,
                     .lease = leases.contains(key.lease) ? key.lease : 0,
                     .family = steps.size()});
  }
  const base::Result<> written =
      options_.dry_run ? base::Result<>() : target_.write(steps, {.overwrite = options_.overwrite});
  for (const undelete::Step& step : steps) {
    if (step.fate == undelete::Fate::kExists) report_(step.key, Fate::kExists, false);
    if (step.fate == undelete::Fate::kTooLarge) report_(step.key, Fate::kTooLarge, false);
    if (step.written || options_.dry_run)
      report_(step.key, has_same_value.contains(step.key) ? Fate::kOverwritten : Fate::kCreated,
              step.lease != step.life.version->lease);
  }
  return written;
}

}  // namespace etcdpp::ctl
