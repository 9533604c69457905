#include "changes.h"

#include <deque>
#include <optional>
#include <string>
#include <utility>

#include <etcdpp/kubernetes/value.h>
#include <etcdpp/kubernetes/yaml.h>

#include "readable.h"

namespace etcdpp::console {

namespace {

struct ListedChange {
  Json fields;
  base::Bytes key;
  std::optional<base::Bytes> value;
};

Json change_json(const inspect::log::Change& change) {
  Json fields{{"key", name_of(change.key)},
              {"event", change.event()},
              {"index", change.index},
              {"revision", change.revision()},
              {"user", readable_line(change.user)},
              {"cause", cause_text(change.lease_end)},
              {"uncertain", std::string(change.uncertain)}};
  if (!change.range_end.empty()) fields["rangeEnd"] = name_of(change.range_end);
  if (change.lease.value_or(0) != 0) fields["lease"] = base::hex(static_cast<std::uint64_t>(*change.lease));
  if (change.time) fields["time"] = change.time->time;
  if (change.time && change.time->not_before) fields["notBefore"] = *change.time->not_before;
  return fields;
}

std::string value_preview(base::BytesView key, base::BytesView value) {
  constexpr std::size_t kMaxPreviewBytes = 16 << 10;
  std::string text(value);
  if (kubernetes::may_hold_secret(key, value) || kubernetes::read_value(value).what != kubernetes::Value::What::kOther)
    text = kubernetes::to_yaml(kubernetes::describe(key, value, kubernetes::Secrets::kStarred));
  return readable_text(text.substr(0, kMaxPreviewBytes)) + (text.size() > kMaxPreviewBytes ? "…" : "");
}

}  // namespace

Answer list_changes(base::Env& env, const inspect::log::WalSource& source, const Subject& subject,
                    const Question& question, base::ProgressBar& progress) {
  ETCDPP_ASSIGN(const std::int64_t since, number(question, "since"));
  ETCDPP_ASSIGN(const std::int64_t until, number(question, "until"));
  ETCDPP_ASSIGN(const std::int64_t end, number(question, "end"));
  const base::Bytes user = bytes_of(parameter(question, "user"));
  const bool only_deletions = !parameter(question, "deletions").empty();
  base::Bytes prefix = bytes_of(parameter(question, "prefix"));
  if (subject.prefix.starts_with(prefix)) prefix = subject.prefix;
  if (!prefix.starts_with(subject.prefix)) return refusal("This prefix is outside of --prefix.");

  std::deque<ListedChange> newest;
  std::int64_t total = 0;
  const auto collect = [&](const inspect::log::Change& change) {
    if ((only_deletions && !change.deletion) || (!user.empty() && change.user != user)) return true;
    if (change.time && (change.time->time < since || (until != 0 && change.time->time > until))) return true;
    if (++total > end && end != 0) return true;
    if (newest.size() == kRows) newest.pop_back();
    ListedChange& listed = newest.emplace_front();
    listed.fields = change_json(change);
    listed.key = change.key;
    if (change.value) listed.value.emplace(*change.value);
    return true;
  };
  progress.begin("reading the history", 0);
  inspect::log::DumpHooks hooks;
  hooks.progress = [&progress](std::uint64_t done, std::uint64_t size) { progress.set(done, size); };
  ETCDPP_ASSIGN(const auto summary, inspect::log::read_changes(env, source, {prefix, true}, hooks, {collect}));

  Json rows = Json::array(), notes = Json::array();
  for (ListedChange& listed : newest) {
    if (listed.value) {
      listed.fields["value"] = value_preview(listed.key, *listed.value);
      listed.fields["bytes"] = listed.value->size();
    }
    rows.push_back(std::move(listed.fields));
  }
  for (const std::string& note : summary.notes) notes.push_back(readable_text(note));
  return Json{{"rows", std::move(rows)}, {"total", total}, {"pageSize", kRows}, {"notes", std::move(notes)}};
}

}  // namespace etcdpp::console
