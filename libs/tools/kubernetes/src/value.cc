#include <etcdpp/kubernetes/value.h>

#include <algorithm>

#include <etcdpp/base/base64.h>
#include <etcdpp/base/utf8.h>
#include <etcdpp/proto/wire.h>

#include "json_reader.h"
#include "key_order.h"
#include "object_decoder.h"

namespace etcdpp::kubernetes {

namespace {

constexpr base::BytesView kMagic("k8s\0", 4);
constexpr base::BytesView kEncryptedPrefix = "k8s:enc:";
constexpr base::BytesView kCborMagic = "\xd9\xd9\xf7";
constexpr base::BytesView kKeysOfSecrets = "/registry/secrets/";
constexpr const char* kStars = "***";

/// apimachinery.pkg.runtime.Unknown, which contains every object that is stored as protobuf.
struct Envelope {
  base::BytesView api_version, kind, raw, encoding;
  bool valid = true;
};

Envelope read_envelope(base::BytesView bytes) {
  Envelope envelope;
  proto::WireReader reader(bytes);
  while (reader.next()) {
    if (!reader.is_bytes()) continue;
    if (reader.number() == 2) envelope.raw = reader.bytes();
    if (reader.number() == 3) envelope.encoding = reader.bytes();
    if (reader.number() != 1) continue;
    proto::WireReader type(reader.bytes());
    while (type.next()) {
      if (type.number() == 1 && type.is_bytes()) envelope.api_version = type.bytes();
      if (type.number() == 2 && type.is_bytes()) envelope.kind = type.bytes();
    }
    envelope.valid = envelope.valid && type.ok();
  }
  envelope.valid = envelope.valid && reader.ok();
  return envelope;
}

Value damaged(std::string problem) {
  Value value;
  value.what = Value::What::kDamaged;
  value.problem = std::move(problem);
  return value;
}

Value read_protobuf(base::BytesView bytes) {
  const Envelope envelope = read_envelope(bytes);
  if (!envelope.valid) return damaged("the message around the object is damaged");
  if (!envelope.encoding.empty()) return damaged("the object has the encoding " + base::printable(envelope.encoding) + ", which is not supported");
  const Types& types = Types::all();
  const Message* type = types.of(envelope.api_version, envelope.kind);
  ObjectDecoder decoder;
  Value value;
  value.what = Value::What::kObject;
  value.object = decoder.message(type ? *type : types.any_object(), envelope.raw);
  if (!decoder.problem().empty()) return damaged(decoder.problem());
  if (!envelope.api_version.empty()) value.object.add("apiVersion", envelope.api_version);
  if (!envelope.kind.empty()) value.object.add("kind", envelope.kind);
  sort_members(*value.object.map());
  return value;
}

/// The prefix of an encrypted value names the provider, its version and its key: `k8s:enc:aescbc:v1:key1:`.
Value read_encrypted(base::BytesView rest) {
  Value value;
  value.what = Value::What::kEncrypted;
  std::string* const parts[] = {&value.provider, nullptr, &value.key_name};
  for (std::string* part : parts) {
    const std::size_t colon = rest.find(':');
    if (colon == base::BytesView::npos) break;
    if (part) *part = rest.substr(0, colon);
    rest.remove_prefix(colon + 1);
  }
  return value;
}

void star_members(Node* map) {
  if (!map || map->is_null()) return;
  if (!map->map()) {
    *map = kStars;
    return;
  }
  for (Member& member : *map->map()) member.node = kStars;
}

/// Whether a text has the member `"kind": "Secret"`. It need not be valid JSON.
bool names_kind_secret(base::BytesView text) {
  constexpr base::BytesView kName = "\"kind\"";
  for (std::size_t at = text.find(kName); at != base::BytesView::npos; at = text.find(kName, at + 1)) {
    const std::size_t value = text.find_first_not_of(": \t\r\n", at + kName.size());
    if (value != base::BytesView::npos && text.substr(value).starts_with("\"Secret\"")) return true;
  }
  return false;
}

bool is_secret(const Node& object) {
  const Node* kind = object.find("kind");
  return kind && kind->text() && *kind->text() == "Secret";
}

void star_contents(Node& object) {
  if (!object.map()) return;
  for (Member& member : *object.map()) {
    const bool unknown = member.name.find_first_not_of("0123456789") == std::string::npos;
    if (unknown || member.name == "data" || member.name == "stringData") star_members(&member.node);
  }
  Node* metadata = object.find("metadata");
  Node* annotations = metadata ? metadata->find("annotations") : nullptr;
  if (!annotations || !annotations->map()) return;
  for (Member& annotation : *annotations->map()) {
    const std::string* text = annotation.node.text();
    if (annotation.name == "kubectl.kubernetes.io/last-applied-configuration" || (text && names_kind_secret(*text))) annotation.node = kStars;
  }
}

}  // namespace

Value read_value(base::BytesView value) {
  if (value.starts_with(kMagic)) return read_protobuf(value.substr(kMagic.size()));
  if (value.starts_with(kEncryptedPrefix)) return read_encrypted(value.substr(kEncryptedPrefix.size()));
  Value found;
  if (!value.starts_with('{')) return found;
  auto json = read_json(value, kMaxNodes);
  if (!json || !json->find("apiVersion") || !json->find("kind")) return found;
  found.what = Value::What::kObject;
  found.object = std::move(*json);
  return found;
}

void star_secrets(Node& object) {
  if (is_secret(object)) star_contents(object);
}

bool may_hold_secret(base::BytesView key, base::BytesView value) {
  if (value.starts_with(kEncryptedPrefix)) return false;
  if (key.starts_with(kKeysOfSecrets)) return true;
  // The API server may have another prefix than /registry.
  if (value.starts_with(kMagic)) {
    const Envelope envelope = read_envelope(value.substr(kMagic.size()));
    return envelope.kind == "Secret" || !envelope.valid;
  }
  if (value.starts_with(kCborMagic)) return key.contains("/secrets/");
  if (!value.starts_with('{') || !names_kind_secret(value)) return false;
  // Other objects may refer to a Secret by its kind.
  const Value read = read_value(value);
  return read.what != Value::What::kObject || is_secret(read.object);
}

Node describe(base::BytesView key, base::BytesView value, Secrets secrets) {
  Value read = read_value(value);
  if (read.what == Value::What::kObject) {
    if (secrets == Secrets::kStarred && (is_secret(read.object) || key.starts_with(kKeysOfSecrets))) star_contents(read.object);
    return std::move(read.object);
  }
  Node out;
  out.add(base::is_utf8(key) ? "key" : "keyBase64", base::is_utf8(key) ? Node(key) : Node(base::base64(key)));
  if (read.what == Value::What::kEncrypted) {
    out.add("encryptedBy", read.provider);
    if (!read.key_name.empty()) out.add("encryptionKey", read.key_name);
    out.add("problem", "The API server has encrypted this value. Only the API server's key can decrypt it.");
    return out;
  }
  if (read.what == Value::What::kDamaged) {
    out.add("problem", read.problem);
    // Nobody knows whether this is a Secret.
    if (secrets == Secrets::kStarred) return out;
  }
  if (secrets == Secrets::kStarred && may_hold_secret(key, value)) out.add("value", kStars);
  else if (base::is_utf8(value)) out.add("value", value);
  else out.add("valueBase64", base::base64(value));
  return out;
}

}  // namespace etcdpp::kubernetes
