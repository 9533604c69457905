#include "restart.h"

#include <sys/auxv.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <string_view>
#include <thread>

#include <etcdpp/base/result.h>

namespace etcdpp {

namespace {

constexpr std::string_view kFindingVariable = "ETCDPP_FINDING=";
constexpr std::size_t kLongestFinding = 8192;

}  // namespace

Restart::Restart(char** argv) : argv_(argv) {
  for (char** variable = environ; *variable != nullptr; ++variable) {
    if (const std::string_view text = *variable; text.starts_with(kFindingVariable))
      inherited_ = text.substr(kFindingVariable.size());
    else
      environment_.emplace_back(text);
  }
  in_vain_ = inherited_.has_value();
}

int Restart::signal_number() {
  return SIGRTMIN;
}

void Restart::note(const std::string& finding) {
  const std::lock_guard lock(mutex_);
  if (finding_.empty()) finding_ = finding.substr(0, kLongestFinding);
}

void Restart::after_stop() {
  asked_ = true;
  ::kill(::getpid(), signal_number());
}

void Restart::now() {
  due_ = true;
  ::kill(::getpid(), signal_number());
  while (!cancelled_) std::this_thread::sleep_for(std::chrono::milliseconds(10));
}

void Restart::after_failure() {
  if (!in_vain_ || std::chrono::steady_clock::now() - begin_ > std::chrono::minutes(1)) now();
}

std::string Restart::execute() {
  const std::lock_guard lock(mutex_);
  std::string finding = std::string(kFindingVariable) + finding_;
  std::vector<char*> variables = {finding.data()};
  for (std::string& variable : environment_) variables.push_back(variable.data());
  variables.push_back(nullptr);
  ::alarm(0);  // the handler of a fault in the database has set one
  // The path by which the process was started keeps its name. The second one works if that file is gone.
  const auto* started_as = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));  // NOLINT(performance-no-int-to-ptr)
  for (const char* path : {started_as, "/proc/self/exe"}) ::execve(path, argv_, variables.data());
  return base::errno_error(errno, argv_[0]).message();
}

}  // namespace etcdpp
