#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/usage/report.h>

namespace etcdpp::usage {

/// The gRPC method that returns a Report. Its messages are in `proto/usagepb/usage.proto`.
inline constexpr char kReportMethod[] = "/etcdpp.Usage/Report";

std::string encode_request(std::chrono::milliseconds window);
/// The requested window, at most Ledger::kMaxWindow. Empty if the message is malformed.
std::optional<std::chrono::milliseconds> decode_request(std::string_view message);

/// A response with the report of one thread. The concatenation of such responses is the response for all threads.
std::string encode_response(const Report& report);
/// The sum over all threads, with `member` as each Client::member. Empty if the message is malformed. All numbers of
/// the result are finite and not negative.
std::optional<Report> decode_response(std::string_view message, const std::string& member);

}  // namespace etcdpp::usage
