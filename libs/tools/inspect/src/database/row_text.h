#pragma once

#include <string>

#include <etcdpp/inspect/database/command.h>

namespace etcdpp::inspect::database {

/// A row of any bucket as text for people. If it cannot be decoded, its bytes are shown, and the text says so. Password
/// hashes are never shown. The options say whether the values of keys are shortened, and whether Secrets are starred.
struct RowText {
  std::string key;
  std::string value;
  bool decoded = true;
};
RowText row_text(Bucket bucket, base::BytesView key, base::BytesView value, const Options& options);

}  // namespace etcdpp::inspect::database
