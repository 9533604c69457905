#include "database_facts.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <etcdpp/base/shell_command.h>
#include <etcdpp/inspect/database/command.h>
#include <etcdpp/inspect/start_verdict.h>

namespace etcdpp::console {

namespace {

namespace database = inspect::database;

constexpr std::size_t kMaxPrinted = 1 << 20;
constexpr std::size_t kMaxProblems = 10;

/// The records that a command of mvccdump prints. It fails only if the command does so without any.
base::Result<std::vector<Json>> records_of(base::Result<database::Exit> (&command)(database::Context&), base::Env& env,
                                           const database::Options& options, base::ProgressBar& progress) {
  std::string printed;
  database::Output output([&](base::BytesView bytes) {
    printed += bytes;
    return printed.size() < kMaxPrinted;
  });
  database::Printer printer(output, database::Format::kJson);
  database::Context context{.env = env, .printer = printer, .progress = progress, .options = options};
  const auto exit = command(context);
  output.flush();
  if (!exit && printed.empty()) return exit.error();
  return json_lines(printed);
}

}  // namespace

Answer describe_database(base::Env& env, const std::string& path, base::ProgressBar& progress) {
  database::Options options;
  options.path = path;
  ETCDPP_ASSIGN(const std::vector<Json> meta, records_of(database::meta_command, env, options, progress));
  if (meta.empty()) return refusal("The database tells nothing about itself.");
  Json facts{{"meta", meta.front()}};
  facts["members"] = records_of(database::members_command, env, options, progress).value_or(std::vector<Json>());
  if (facts["meta"]["rows"]["alarm"] > 0) {
    facts["alarm"] =
        finding("The cluster had an alarm.",
                {base::ShellCommand("mvccdump").word("buckets").flag("--bucket", "alarm").path(path).text()});
  }
  return facts;
}

Answer verify_database(base::Env& env, const std::string& path, base::ProgressBar& progress) {
  database::Options options;
  options.path = path;
  ETCDPP_ASSIGN(std::vector<Json> records, records_of(database::verify_command, env, options, progress));
  if (records.empty() || !records.back().contains("verdict")) return refusal("The check has given no verdict.");
  Json check = std::move(records.back());
  records.resize(std::min(records.size() - 1, kMaxProblems));
  check["listed"] = records;
  check["commands"] = Json::array();
  if (check["verdict"] == "damaged") {
    check["commands"].push_back(base::ShellCommand("mvccdump").word("verify").path(path).text());
    check["commands"].push_back(base::ShellCommand("mvccdump").word("salvage").path(path).path("rescued.db").text());
  }
  return check;
}

Answer describe_start(base::Env& env, const std::string& path, base::ProgressBar& progress) {
  const inspect::StartVerdict verdict = inspect::judge_start(env, path, {.whole_log = true}, progress);
  Json remarks = Json::array();
  for (const inspect::StartVerdict::Remark& remark : verdict.remarks)
    remarks.push_back(finding(remark.what, remark.commands));
  const bool is_well = verdict.start == inspect::StartVerdict::Start::kGoesOn;
  const char* const tone = verdict.is_bad() || verdict.refilling ? "bad"
                           : !remarks.empty()                    ? "warn"
                           : is_well                             ? "good"
                                                                 : "plain";
  return Json{{"tone", tone}, {"headline", verdict.headline}, {"remarks", std::move(remarks)}};
}

}  // namespace etcdpp::console
