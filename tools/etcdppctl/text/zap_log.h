#pragma once

#include <initializer_list>
#include <iosfwd>
#include <string_view>

#include <etcdpp/base/logger.h>

namespace etcdpp::ctl {

/// Writes the lines that etcdctl logs to standard error, in zap's JSON format. Threads: any.
class ZapLogger final : public base::Logger {
 public:
  /// `name` is the field `logger`.
  explicit ZapLogger(std::ostream& err, const char* name = "") : err_(err), name_(name) {}
  bool enabled(base::LogLevel level) const override { return level >= base::LogLevel::kInfo; }
  void write(base::LogLevel level, std::string_view component, std::string_view message,
             std::initializer_list<base::LogField> fields, std::source_location where) override;

 private:
  std::ostream& err_;
  const char* const name_;
};

}  // namespace etcdpp::ctl
