#pragma once

#include <string>
#include <string_view>

namespace etcdpp::kubernetes {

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

}  // namespace etcdpp::kubernetes
