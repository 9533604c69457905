#include "v2_keys.h"

#include <algorithm>

#include <etcdpp/proto/wire.h>

namespace etcdpp::inspect::log {

namespace {

std::string client_path(base::BytesView key) {
  return (key.starts_with('/') ? "/1" : "/1/") + std::string(key);
}

bool looks_like_path(base::BytesView key) {
  return key.starts_with("/0/") || key.starts_with("/1/") || key.starts_with("/2/");
}

bool is_below(base::BytesView path, base::BytesView directory) {
  if (directory.ends_with('/')) directory.remove_suffix(1);
  return path.size() > directory.size() && path.starts_with(directory) && path[directory.size()] == '/';
}

// POST adds a key to a directory. Its name is the index of the tree in twenty digits, which the log does not have.
bool may_be_posted(base::BytesView path, base::BytesView directory) {
  constexpr std::size_t kIndexDigits = 20;
  return is_below(path, directory) && path.size() == directory.size() + 1 + kIndexDigits &&
         std::ranges::all_of(path.substr(directory.size() + 1), [](char c) { return c >= '0' && c <= '9'; });
}

}  // namespace

std::optional<V2Request> read_v2_request(const EntryView& entry) {
  if (entry.request == nullptr || entry.request->number != kV2RequestField) return {};
  V2Request request;
  proto::WireReader reader(entry.body);
  while (reader.next()) {
    const std::uint32_t field = reader.number();
    if (reader.is_bytes()) {
      if (field == 2) request.method = reader.bytes();
      if (field == 3) request.path = reader.bytes();
      if (field == 4) request.value = reader.bytes();
      if (field == 6) request.prev_value = reader.bytes();
    } else if (reader.is_varint()) {
      if (field == 5) request.dir = reader.varint() != 0;
      if (field == 7) request.prev_index = reader.varint();
      if (field == 8) request.prev_exist = reader.varint() != 0;
      if (field == 9) request.expiration = static_cast<std::int64_t>(reader.varint());
      if (field == 12) request.recursive = reader.varint() != 0;
      if (field == 15) request.time = static_cast<std::int64_t>(reader.varint());
      if (field == 17) request.refresh = reader.varint() != 0;
    }
  }
  if (entry.request == &kV2UserRequest) request.value = "<redacted>";
  return request;
}

bool V2Request::touches(base::BytesView key) const {
  const auto reaches = [&](base::BytesView wanted) {
    return path == wanted || (recursive && is_below(wanted, path)) || (method == "POST" && may_be_posted(wanted, path));
  };
  return !path.empty() && (reaches(client_path(key)) || (looks_like_path(key) && reaches(key)));
}

bool V2Request::touches_prefix(base::BytesView prefix) const {
  const auto reaches = [&](base::BytesView wanted) {
    if (path.starts_with(wanted)) return true;
    if (!is_below(wanted, path)) return false;
    return recursive || (method == "POST" && wanted.find_first_not_of("/0123456789", path.size()) == wanted.npos);
  };
  return !path.empty() && (reaches(client_path(prefix)) || (looks_like_path(prefix) && reaches(prefix)));
}

V2Key::V2Key(base::BytesView key, bool fresh) : key_(key), path_(looks_like_path(key) ? key_ : client_path(key)) {
  if (fresh) exists_ = false;
}

void V2Key::forget() {
  exists_.reset();
  value_.reset();
}

std::optional<KeyWrite> V2Key::apply(const EntryView& entry) {
  const auto request = read_v2_request(entry);
  if (!request) return {};
  if (request->method == "SYNC") return expire(request->time);
  const bool deletion = request->method == "DELETE";
  if (!deletion && request->method != "PUT" && request->method != "POST") return {};
  if (!deletion && is_below(request->path, path_)) tangled_ = true;
  if (request->method == "PUT" && is_below(path_, request->path) && (!request->dir || request->expiration != 0))
    tangled_ = true;
  if (!request->touches(key_) || (!deletion && request->method != "POST" && is_below(path_, request->path))) return {};
  if (request->path == path_ && request->method != "POST") return change(*request);

  KeyWrite write{.deletion = deletion};
  if (!deletion) {
    write.value = base::Bytes(request->value);
    write.uncertain = "it adds a key with an unknown number to the directory";
    forget();
  } else if (is_below(path_, request->path)) {
    if (exists_ == false && !tangled_) return {};
    if (exists_ != true || tangled_) write.uncertain = "the key may not have existed";
    exists_ = false;
    if (!request->prev_value.empty() || request->prev_index != 0) {
      write.uncertain = "it has a condition";
      forget();
    }
  } else {
    write.uncertain = "the key of a client begins like a path in the log";
  }
  return write;
}

std::optional<KeyWrite> V2Key::expire(std::int64_t time) {
  if (expiration_ == 0 || time < expiration_ || exists_ == false) return {};
  KeyWrite write{.deletion = true};
  if (exists_ != true || tangled_) write.uncertain = "the key may have expired";
  if (exists_ == true) exists_ = false;
  expiration_ = 0;
  return write;
}

void V2Key::check_conditions(const V2Request& request, KeyWrite& write) const {
  const bool creates = request.prev_exist == false && !write.deletion;
  const bool compares = !creates && (!request.prev_value.empty() || request.prev_index != 0);
  const bool needs_key = !creates && (write.deletion || compares || request.prev_exist == true || request.refresh);
  if (tangled_) {
    write.uncertain = "directories of the tree may have been in the way";
  } else if ((creates || needs_key) && !exists_) {
    write.uncertain = "it is unknown whether the key existed";
  } else if (creates && exists_ == true) {
    write.refused = "Key already exists";
  } else if (needs_key && exists_ == false) {
    write.refused = "Key not found";
  } else if (compares && !request.prev_value.empty() && value_ && *value_ != request.prev_value) {
    write.refused = "Compare failed";
  } else if (compares && (request.prev_index != 0 || !value_)) {
    write.uncertain = "the outcome of a comparison is unknown";
  }
}

std::optional<KeyWrite> V2Key::change(const V2Request& request) {
  KeyWrite write{.deletion = request.method == "DELETE"};
  if (!write.deletion) write.value = request.refresh ? value_ : base::Bytes(request.value);
  check_conditions(request, write);
  if (request.dir && !write.deletion) tangled_ = true;
  if (!write.refused.empty()) return write;
  if (write.uncertain.empty()) {
    exists_ = !write.deletion;
    value_ = write.value;
    expiration_ = request.expiration;
  } else {
    forget();
    if (request.expiration != 0) expiration_ = request.expiration;
  }
  // The values of users are not kept, so they cannot be compared.
  if (path_.starts_with("/2/")) value_.reset();
  return write;
}

}  // namespace etcdpp::inspect::log
