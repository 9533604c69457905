#pragma once

#include <string>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/wal/record.h>

#include "log/entries/entry_view.h"
#include "text_out.h"

namespace etcdpp::inspect::log {

/// Writes the payload of a record into the open object, without secrets. Bytes are written as by base::printable; the
/// ids of members, leases and requests are hexadecimal. Without `contents`, only kinds and sizes are written. `entry`
/// is the view of the record, if it is an entry.
///
/// Returns false if the payload does not match the type of the record. The parts that are not plausible are then
/// removed from the text.
bool describe_payload(const wal::Record& record, const std::optional<EntryView>& entry, bool contents, TreeWriter& tree, std::string& out);

/// The same for a single message. If it cannot be read, nothing is written and the result is false.
bool describe_message(base::BytesView bytes, const MessageType& type, TreeWriter& tree, std::string& out);

/// The positions of all passwords and tokens in the data of an entry, at any depth.
std::vector<base::BytesView> secret_places(const EntryView& entry);

/// Whether the contents of a damaged entry may be shown when the user asks for it. They are never shown if the entry
/// may be an auth request, because a changed byte can make a password look like another field.
bool cannot_hold_secrets(const EntryView& entry);

}  // namespace etcdpp::inspect::log
