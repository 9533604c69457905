#include <etcdpp/kubernetes/layout.h>

#include <cstddef>

namespace etcdpp::kubernetes {

Layout::Layout(std::string_view prefix) {
  while (prefix.starts_with('/')) prefix.remove_prefix(1);
  while (prefix.ends_with('/')) prefix.remove_suffix(1);
  prefix_ = prefix.empty() ? "/" : "/" + std::string(prefix) + "/";
}

Layout::Parts Layout::split(std::string_view key) const {
  constexpr std::size_t kNone = std::string_view::npos;
  if (!key.starts_with(prefix_)) return {};
  key.remove_prefix(prefix_.size());
  std::size_t end = key.find('/');
  if (const std::string_view first = key.substr(0, end); end != kNone && (first.contains('.') || first == "services"))
    end = key.find('/', end + 1);
  if (end == kNone) return {};
  const std::string_view rest = key.substr(end + 1);
  const std::size_t slash = rest.find('/');
  return {key.substr(0, end), slash == kNone ? std::string_view() : rest.substr(0, slash)};
}

std::string Layout::key_of(std::string_view resource, std::string_view name) const {
  return prefix_ + std::string(resource) + "/" + std::string(name);
}

std::string Layout::definition_key(std::string_view key) const {
  const std::string_view resource = resource_of(key);
  const std::size_t slash = resource.find('/');
  const std::string_view group = resource.substr(0, slash);
  // These two groups are built in, although their keys look like those of custom resources.
  if (!group.contains('.') || group == "apiextensions.k8s.io" || group == "apiregistration.k8s.io") return {};
  return key_of(kDefinitions, std::string(resource.substr(slash + 1)) + "." + std::string(group));
}

}  // namespace etcdpp::kubernetes
