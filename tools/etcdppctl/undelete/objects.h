#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/bytes.h>

namespace etcdpp::ctl::undelete {

/// An entry of `metadata.ownerReferences`.
struct Owner {
  std::string uid;
  std::string kind;
  std::string name;
};

/// What matters about a value for bringing it back. All of it is empty if the value is not from Kubernetes.
struct Object {
  bool from_kubernetes = false;
  /// The API server has encrypted the value with this provider, so nothing else is known.
  std::string encrypted_by{};
  std::string uid{};
  std::vector<Owner> owners{};
  /// It has a deletionTimestamp. Kubernetes would delete it again.
  bool terminating = false;

  /// For a claim: the volume to which it is bound.
  std::string volume{};

  /// For a volume: its claim, whether that claim has gone, and whether Kubernetes then deletes the storage.
  std::string claim_namespace{};
  std::string claim_uid{};
  bool released = false;
  bool deletes_storage = false;

  bool encrypted() const { return !encrypted_by.empty(); }
};

/// Accepts any bytes.
Object read_object(base::BytesView value);

/// Where the API server of Kubernetes keeps its objects. Below its prefix, a key has one of these forms, without the
/// namespace if the object has none:
///
///     <resource>/<namespace>/<name>
///     <group>/<resource>/<namespace>/<name>       the name of a group contains a dot
///     services/specs/<namespace>/<name>           and services/endpoints/
class Layout {
 public:
  /// `prefix` is --etcd-prefix of the API server. As there, slashes at its ends do not matter.
  explicit Layout(std::string_view prefix = "/registry");

  /// Begins and ends with a slash.
  const std::string& prefix() const { return prefix_; }

  /// "pods", "services/specs" or "example.com/widgets". It is empty for a key of another form.
  std::string_view resource_of(std::string_view key) const { return split(key).resource; }
  /// Empty if the object has no namespace.
  std::string_view namespace_of(std::string_view key) const { return split(key).name_space; }

  std::string namespace_key(std::string_view name) const { return key_of(kNamespaces, name); }
  std::string volume_key(std::string_view name) const { return key_of(kVolumes, name); }
  /// The key of the CustomResourceDefinition of a custom resource. It is empty for other keys.
  std::string definition_key(std::string_view key) const;

  static constexpr std::string_view kNamespaces = "namespaces";
  static constexpr std::string_view kVolumes = "persistentvolumes";
  static constexpr std::string_view kClaims = "persistentvolumeclaims";
  static constexpr std::string_view kPods = "pods";
  static constexpr std::string_view kSecrets = "secrets";
  static constexpr std::string_view kDefinitions = "apiextensions.k8s.io/customresourcedefinitions";

 private:
  struct Parts {
    std::string_view resource{};
    std::string_view name_space{};
  };
  Parts split(std::string_view key) const;
  std::string key_of(std::string_view resource, std::string_view name) const;

  std::string prefix_;
};

}  // namespace etcdpp::ctl::undelete
