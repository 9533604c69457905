#pragma once

#include <optional>

#include <etcdpp/inspect/log/filter.h>
#include <etcdpp/wal/record.h>

#include "log/entries/entry_view.h"

namespace etcdpp::inspect::log {

/// A Filter that is prepared for many frames.
class FrameFilter {
 public:
  explicit FrameFilter(const Filter& filter);

  bool empty() const { return empty_; }
  bool passes(const wal::Record& record, const std::optional<EntryView>& entry) const;

 private:
  bool passes_type(const wal::Record& record, const std::optional<EntryView>& entry) const;
  bool passes_place(const wal::Record& record, const std::optional<EntryView>& entry) const;
  bool passes_request(const EntryView& entry) const;

  Filter filter_;
  bool empty_ = true;
  bool of_entries_ = false;
};

}  // namespace etcdpp::inspect::log
