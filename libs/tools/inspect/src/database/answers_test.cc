// Tests that an answer is the one that was asked for: about one commit of a running member, complete, and at a cost
// that follows the question.

#include <algorithm>
#include <set>

#include <etcdpp/bolt/file_writer.h>
#include <support/database_testing.h>

#include "compaction_testing.h"
#include "key_table.h"
#include "lost_ranges.h"

namespace etcdpp::inspect::database {

namespace {

std::string lease_key(char id) {
  return std::string(7, '\0') + id;
}
std::string lease_of_a_minute(char id) {
  return std::string("\x08") + id + "\x10\x3c";
}

void commit_at(Member& member, std::int64_t index) {
  member.backend->buffer().set_applied(static_cast<std::uint64_t>(index), 2);
  member.commit();
}

base::Result<std::size_t> count_rows(Source& source, Bucket bucket) {
  std::size_t rows = 0;
  ETCDPP_TRY(source.scan(bucket, [&](const Row&) -> base::Result<> {
    ++rows;
    return {};
  }));
  return rows;
}

std::vector<std::string> column(const Answer& answer, const char* name) {
  std::vector<std::string> values;
  for (const auto& line : answer.lines()) values.push_back(line.at(name).get<std::string>());
  return values;
}

using Names = std::vector<std::string>;

}  // namespace

TEST_CASE("answers: a source shows the commit at which it was opened, until a compaction removes rows") {
  Member member;
  member.put(2, "k", 2, 1, "v");
  member.put(3, "k", 2, 2, "w");
  member.put_row(Bucket::kLease, lease_key(1), lease_of_a_minute(1));
  commit_at(member, 3);
  const auto source = open_source(base::posix_env(), member.file()).value();
  for (char main = 4; main < 10; ++main) {
    member.put(main, "k", 2, main - 1, "x");
    member.put_row(Bucket::kLease, lease_key(main), lease_of_a_minute(main));
    commit_at(member, main);
    CHECK(count_rows(*source, Bucket::kKey).value() == 2);
    CHECK(count_rows(*source, Bucket::kLease).value() == 1);
  }
  compact(member, 9, {9});
  commit_at(member, 10);
  CHECK(is_overtaken(count_rows(*source, Bucket::kKey).error()));
}

TEST_CASE("answers: an export that is read slowly is complete, or fails") {
  constexpr std::int64_t kKeys = 300;
  for (const Format format : {Format::kJson, Format::kYaml}) {
    for (const bool values_are_removed : {false, true}) {
      CAPTURE(values_are_removed);
      Member member;
      const std::string value(2000, 'v');
      for (std::int64_t main = 2; main < 2 + kKeys; ++main)
        member.put(main, "key" + std::to_string(main), main, 1, value);
      commit_at(member, 1);
      std::string text;
      Output out([&](base::BytesView bytes) {
        if (text.empty()) {
          std::set<std::int64_t> kept;
          for (std::int64_t main = 2; main < 2 + kKeys; ++main) {
            member.put(main + kKeys, "key" + std::to_string(main), main, 2, "later");
            kept.insert(values_are_removed ? main + kKeys : main);
          }
          commit_at(member, 2);
          compact(member, *kept.rbegin(), kept);
        }
        text += bytes;
        return true;
      });
      Printer printer(out, format);
      base::ProgressBar progress;
      const Options options = at(member.file());
      Context context{base::posix_env(), printer, progress, options};
      const auto exit = export_command(context);
      out.flush();
      CHECK(text.find("later") == std::string::npos);
      CHECK(exit.has_value() == !values_are_removed);
      if (exit) {
        CHECK(text.find("key" + std::to_string(kKeys + 1)) != std::string::npos);
        CHECK(text.size() > kKeys * value.size());
      } else {
        CHECK(is_overtaken(exit.error()));
      }
    }
  }
}

TEST_CASE("answers: salvage refuses a file to which a member commits meanwhile") {
  Member member;
  member.put(2, "k", 2, 1, "v");
  commit_at(member, 2);
  std::int64_t index = 2;
  const auto outcome = salvage(base::posix_env(), member.file(), Engine::kOwn, [&](const SavedRow&) -> base::Result<> {
    if (index == 2) commit_at(member, ++index);
    return {};
  });
  CHECK(is_overtaken(outcome.error()));
}

TEST_CASE("answers: export --bbolt obeys --rev and --prefix") {
  Member member;
  member.put(2, "/shop/a", 2, 1, "old");
  member.put(3, "/shop/a", 2, 2, "new", 1);
  member.put(4, "/shop/b", 4, 1, "with a lease that has ended", 2);
  member.put(5, "/payroll/ann", 5, 1, "100", 3);
  member.tombstone(6, "/shop/b");
  for (const char id : {'\1', '\3'}) member.put_row(Bucket::kLease, lease_key(id), lease_of_a_minute(id));
  commit_at(member, 9);
  const Folder folder;
  struct Case {
    std::int64_t revision;
    std::string prefix;
    Names keys, leases;
    std::size_t changes;
  };
  for (const Case& wanted :
       {Case{5, "", {"/payroll/ann", "/shop/a", "/shop/b"}, {"1", "2", "3"}, 4},
        Case{5, "/shop/", {"/shop/a", "/shop/b"}, {"1", "2"}, 3}, Case{3, "/shop/", {"/shop/a"}, {"1"}, 1},
        Case{0, "/shop/", {"/shop/a"}, {"1"}, 2}, Case{0, "/nothing/", {}, {}, 1}, Case{1, "/shop/", {}, {}, 0}}) {
    CAPTURE(wanted.revision);
    CAPTURE(wanted.prefix);
    Options options = at(member.file());
    options.revision = wanted.revision;
    options.prefix = wanted.prefix;
    options.other = options.bbolt = folder / "part";
    REQUIRE(run(export_command, options).code() == Exit::kFine);
    const Options part = at(options.bbolt);
    CHECK(run(verify_command, part).code() == Exit::kFine);
    CHECK(column(run(ls_command, part), "key") == wanted.keys);
    CHECK(column(run(leases_command, part), "id") == wanted.leases);
    CHECK(run(revisions_command, part).lines().size() == wanted.changes);
    CHECK(run(meta_command, part).lines()[0]["revision"] == (wanted.revision == 0 ? 6 : wanted.revision));
    CHECK(run(diff_command, options).code() == Exit::kFine);
    CHECK(slurp(options.bbolt).contains("payroll") == wanted.prefix.empty());
    std::filesystem::remove(options.bbolt);
  }
  Options future = at(member.file());
  future.revision = 7;
  future.bbolt = folder / "part";
  CHECK_FALSE(run(export_command, future).exit.has_value());
  CHECK(std::filesystem::is_empty(folder.path()));
}

TEST_CASE("answers: diff names the first revision at which the histories differ") {
  Member a, b;
  for (Member* member : {&a, &b}) {
    const std::string lock = member == &a ? "lock-a" : "lock-b";
    member->put(2, "k", 2, 1, "v");
    member->put(3, lock, 3, 1, "v");
    member->tombstone(4, lock);
    member->put(5, "k", 2, 2, "w");
    commit_at(*member, 5);
  }
  Options options = at(a.file());
  options.other = b.file();
  const Answer answer = run(diff_command, options);
  CHECK(answer.code() == Exit::kNo);
  REQUIRE(answer.lines().size() == 1);
  CHECK(answer.lines()[0]["revision"] == 3);
  CHECK(answer.lines()[0]["b"] == "put \"lock-b\", 1 bytes");
  for (const Format format : {Format::kTable, Format::kYaml})
    CHECK(run(diff_command, options, format).text.contains("first at revision 3"));
  options.revision = 2;
  CHECK(run(diff_command, options).code() == Exit::kFine);
  options.revision = 0;
  options.prefix = "k";
  CHECK(run(diff_command, options).code() == Exit::kFine);

  options.prefix.clear();
  options.revision = 5;
  compact(a, 3, {2, 3});
  CHECK(run(diff_command, options).lines().at(0)["difference"] == "at or before the compaction at revision 3");
  // What only one of them has compacted is no difference.
  compact(a, 4, {2});
  CHECK(run(diff_command, options).code() == Exit::kFine);
  b.put(6, "k", 2, 3, "x");
  commit_at(b, 6);
  options.revision = 0;
  options.prefix = "k";
  CHECK(run(diff_command, options).lines().at(1)["a"] == "no change");
}

TEST_CASE("answers: stats shows every bucket, the largest first") {
  Member member;
  member.put(2, "k", 2, 1, "v");
  for (char id = 1; id <= 100; ++id) member.put_row(Bucket::kLease, lease_key(id), lease_of_a_minute(id));
  commit_at(member, 2);
  const auto stats = run(stats_command, at(member.file())).lines().at(0);
  CHECK(stats["leases"] == 100);
  CHECK(stats["buckets"].size() == backend::kBuckets.size());
  CHECK(stats["buckets"][0] == nlohmann::json({{"bucket", "lease"}, {"rows", 100}, {"bytes", 1200}}));
  CHECK(run(stats_command, at(member.file()), Format::kTable).text.contains("\nlease  "));
}

TEST_CASE("answers: ls --deleted lists the deleted keys with their last values") {
  Member member;
  member.tombstone(2, "compacted");
  member.put(3, "gone", 3, 1, "last value");
  member.put(4, "back", 4, 1, "v");
  member.tombstone(5, "gone");
  member.tombstone(6, "back");
  member.put(7, "back", 7, 1, "v");
  member.commit();
  Options options = at(member.file());
  options.deleted = true;
  const auto lines = run(ls_command, options).lines();
  REQUIRE(lines.size() == 2);
  CHECK(lines[0] == nlohmann::json({{"key", "compacted"}, {"delete_revision", 2}}));
  CHECK(lines[1]["mod_revision"] == 3);
  CHECK(lines[1]["delete_revision"] == 5);
  CHECK(run(ls_command, options, Format::kYaml).text.ends_with("---\nkey: gone\nvalue: last value\n"));
  options.revision = 6;
  options.prefix = "b";
  CHECK(column(run(ls_command, options), "key") == Names{"back"});
}

TEST_CASE("answers: no table and no YAML shows a Secret unless it is asked to") {
  const std::string secret = R"({"data":{"k":"hunter2"},"apiVersion":"v1","kind":"Secret"})";
  Member member, empty;
  member.put(2, "/other/secrets/s", 2, 1, secret);
  member.put(3, "/other/secrets/s", 2, 2, secret.substr(0, secret.size() - 1));
  member.put(4, "/registry/secrets/s", 4, 1, "\xd9\xd9\xf7hunter2");
  member.commit();
  Options options = at(member.file());
  options.key = "/other/secrets/s";
  options.other = empty.file();
  options.full = true;
  const auto shows = [&](base::Result<Exit> (*command)(Context&), Format format) {
    const std::string text = run(command, options, format).text;
    return text.contains("hunter2") || text.contains("2dn3");  // the latter is the last value in base64
  };
  for (const auto secrets : {kubernetes::Secrets::kStarred, kubernetes::Secrets::kShown}) {
    options.secrets = secrets;
    const bool wanted = secrets == kubernetes::Secrets::kShown;
    for (const auto command : {buckets_command, revisions_command, get_command, history_command})
      CHECK(shows(command, Format::kTable) == wanted);
    for (const auto command : {get_command, history_command, ls_command, diff_command, export_command})
      CHECK(shows(command, Format::kYaml) == wanted);
    CHECK(shows(export_command, Format::kJson));
  }
}

TEST_CASE("answers: a database from the backup command of etcd 3.4 is whole") {
  const Folder folder;
  for (const bool has_leases : {true, false}) {
    const std::string path = folder / (has_leases ? "backup" : "damaged");
    const auto file = bolt::FileWriter::create(base::posix_env(), path).value();
    for (const base::BytesView name : {"alarm", "auth", "authRoles", "authUsers", "key", "lease", "meta"})
      if (has_leases || name != "lease") REQUIRE(file->rows().begin_bucket(name).has_value());
    REQUIRE(file->finish().has_value());
    CHECK(run(verify_command, at(path)).code() == (has_leases ? Exit::kFine : Exit::kDamage));
  }
}

TEST_CASE("answers: finding a few rows passes only a few others") {
  Member member;
  for (std::int64_t main = 2; main < 3000; ++main) member.put(main, "k", 2, main - 1, std::string(100, 'v'));
  member.commit();
  // A scan that reads ahead would meet this damage.
  std::string bytes = slurp(member.file());
  const std::size_t page = bytes.find(mvcc::RowKeyBytes({1500, 0}, false).view()) / 4096;
  bytes.replace(page * 4096, 4096, 4096, '\0');
  spill_bytes(member.folder / "damaged", bytes);
  const auto source = open_source(base::posix_env(), member.folder / "damaged").value();
  const std::vector<mvcc::Revision> wanted{{2, 0}, {3, 0}, {50, 0}, {900, 0}, {2999, 0}};
  std::vector<mvcc::Revision> found;
  const base::Result<> done = source->find_rows(wanted, [&](const Row& row) -> base::Result<> {
    found.push_back(mvcc::decode_row_key(row.key)->revision);
    return {};
  });
  CHECK(done.has_value());
  CHECK(found == wanted);
  CHECK_FALSE(count_rows(*source, Bucket::kKey).has_value());
}

TEST_CASE("key table: the order is that of the bytes") {
  base::Random random(3);
  KeyTable table;
  std::set<std::string> keys;
  for (int i = 0; i < 3000; ++i) {
    std::string key(random.below(20), random.one_in(2) ? '\0' : 'p');
    for (std::uint64_t n = random.below(6); n > 0; --n)
      key +=
          "\0"
          "a\xff"[random.below(3)];
    table.at(key);
    keys.insert(key);
  }
  Names ordered;
  for (const std::uint32_t position : table.in_order()) ordered.emplace_back(table.entries()[position].view());
  CHECK(ordered == Names(keys.begin(), keys.end()));
}

TEST_CASE("lost ranges: they cover what one of the added ranges covers") {
  base::Random random(5);
  const auto key = [](std::uint64_t n) { return base::Bytes(1, static_cast<char>('A' + n)); };
  for (int round = 0; round < 100; ++round) {
    LostRanges ranges;
    std::vector<bool> covered(40);
    for (int i = 0; i < 8; ++i) {
      const std::uint64_t first = 2 + random.below(30), end = first - 2 + random.below(10);
      const bool endless = random.one_in(20);
      ranges.add("key", key(first), endless ? std::nullopt : std::optional(key(end)));
      for (std::uint64_t n = first; n < (endless ? covered.size() : end); ++n) covered[n] = true;
    }
    for (std::uint64_t n = 0; n < covered.size(); ++n) CHECK(ranges.covers("key", key(n)) == covered[n]);
    CHECK_FALSE(ranges.covers("small", key(9)));
    ranges.add({}, {}, std::nullopt);
    CHECK(ranges.covers("small", key(9)));
  }
}

}  // namespace etcdpp::inspect::database
