#pragma once

#include <string>

#include <etcdpp/base/bytes.h>
#include <etcdpp/kubernetes/document.h>

namespace etcdpp::kubernetes {

/// Reads the values that the API server of Kubernetes stores in etcd. The command-line tools call this for `yaml`
/// output. The functions are pure, and accept any bytes.
///
/// Limits: an object has at most kMaxNodes nodes, which are at most kMaxDepth levels deep. The stack must have room for
/// that depth (about 200 KiB). An object that exceeds these limits is not decoded.
inline constexpr std::size_t kMaxNodes = 1'000'000;
inline constexpr int kMaxDepth = 300;

struct Value {
  enum class What {
    kObject,     ///< `object` is what `kubectl get -o yaml` would show, except for the resourceVersion
    kEncrypted,  ///< the API server has encrypted the value with `provider` and its key `key_name`
    kDamaged,    ///< the value begins as an object, but `problem` prevents reading it
    kOther,      ///< the value does not come from Kubernetes
  };
  What what = What::kOther;
  Node object;
  std::string provider;
  std::string key_name;
  std::string problem;
};

/// Decodes the value of a key. Fields that this version does not know are shown under their number in protobuf,
/// unless they are empty: older versions wrote fields that have since been removed into every object.
Value read_value(base::BytesView value);

/// Whether the contents of Secrets are shown, or stars in their place.
enum class Secrets { kStarred, kShown };

/// Replaces the contents of a Secret by stars. They are in `data`, in `stringData`, and in the annotations in which
/// `kubectl apply` and similar tools remember the whole object. Fields of the Secret that this version does not know are
/// starred too. Other objects stay as they are.
void star_secrets(Node& object);

/// Whether the bytes of a value may show the contents of a Secret, even if the value is damaged or has an encoding that
/// read_value() does not know. An encrypted value shows nothing. This is much quicker than read_value().
bool may_hold_secret(base::BytesView key, base::BytesView value);

/// The document that a tool shows for a key: the object alone, so that kubectl accepts it. If the value is something
/// else, the document has the key, and the value as a string, or in base64 if it is not text.
Node describe(base::BytesView key, base::BytesView value, Secrets secrets);

}  // namespace etcdpp::kubernetes
