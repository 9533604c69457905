#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include <etcdpp/exchange/row_check.h>

namespace etcdpp::exchange {

/// The rows of a database, for a reader that needs no file of them.
struct RowSource {
  /// Passes all rows to the sink. It is null if there is no database.
  std::function<base::Result<>(const RowSink& sink)> read{};
  /// About the size of their keys and values.
  std::uint64_t bytes = 0;
  /// A database file with exactly these rows, or "". The reader may take it away (backend::FreshDatabase::adopt).
  std::string file{};
};

}  // namespace etcdpp::exchange
