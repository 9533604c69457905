#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace google::protobuf {
class Descriptor;
}

namespace etcdpp::audit {

/// A key or a name is cut after this many bytes.
inline constexpr std::size_t kLongestText = 1024;
/// Keys that do not fit into this many bytes of a line are only counted.
inline constexpr std::size_t kMostKeyBytes = 64 * 1024;

/// What a request is about.
struct Subject {
  std::string keys;              ///< JSON objects, separated by commas
  std::size_t more_keys = 0;     ///< those that were left out
  std::string arguments;         ///< members of a JSON object: names, ids and options
  std::string name;              ///< the field `name` without escapes, and not much longer than a line shows it
  bool changes_nothing = false;  ///< a transaction that only reads, or a question for the alarms
};

/// Finds the Subject in the requests of one method. It copies only fields from a list of harmless ones, so a value or a
/// password never gets into a line, and neither does a field that is added to the API later.
///
/// The request may be hostile. Of a malformed one, the result has what came before the fault. Threads: any.
class SubjectReader {
 public:
  /// `method` is a path such as "/etcdserverpb.KV/Put". The requests of an unknown method have an empty Subject.
  explicit SubjectReader(std::string_view method);

  Subject read(std::string_view request) const;

 private:
  const google::protobuf::Descriptor* type_ = nullptr;
};

}  // namespace etcdpp::audit
