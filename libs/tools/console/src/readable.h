#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/base/bytes.h>
#include <etcdpp/inspect/database/key_catalog.h>

namespace etcdpp::console {

/// Bytes as one line of valid UTF-8. What is invalid, invisible, or changes the direction of writing becomes \xNN, and
/// a backslash is doubled.
std::string readable_line(base::BytesView bytes);
/// The reverse of readable_line(). A backslash that begins no escape stands for itself.
base::Bytes bytes_of(std::string_view line);

/// The same for a value, which keeps its lines and tabs. Backslashes are doubled only if something else is escaped.
std::string readable_text(base::BytesView bytes);

/// Keys and prefixes up to this size stand whole in lists and in addresses.
inline constexpr std::size_t kLongestName = 1024;

/// The name by which the page knows a key: its readable_line(), or for a longer key its beginning and a hash.
std::string name_of(base::BytesView key);
std::optional<inspect::database::KeyCatalog::Key> key_named(const inspect::database::KeyCatalog& catalog,
                                                            std::string_view name);

}  // namespace etcdpp::console
