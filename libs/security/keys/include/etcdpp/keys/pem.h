#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace etcdpp::keys {

struct PemBlock {
  std::string type;  ///< "CERTIFICATE"
  std::string der;
  bool encrypted = false;  ///< a header says so
  std::size_t line = 0;    ///< of BEGIN, counted from 1

  /// For messages, and safe to print: "the block CERTIFICATE in line 12".
  std::string name() const;
};

/// The contents of a file in PEM (RFC 7468).
struct PemText {
  std::vector<PemBlock> blocks;
  /// What looks like a block, but is none: its line, and what is wrong, safe to print. At most 100 are listed.
  std::vector<std::string> broken;

  /// For the message that something was not found: the first of `broken` after a semicolon, or nothing.
  std::string hint() const { return broken.empty() ? "" : "; " + broken.front(); }
};

/// Finds the blocks that Go's encoding/pem finds. Text between blocks, headers, blanks, empty lines and the length of
/// lines mean nothing. What Go passes over in silence is listed as broken, unless its line begins with "#".
PemText read_pem(std::string_view text);

}  // namespace etcdpp::keys
