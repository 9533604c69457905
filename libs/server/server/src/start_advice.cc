#include "start_advice.h"

#include <optional>
#include <string>

#include <etcdpp/base/temporary.h>
#include <etcdpp/config/errc.h>
#include <etcdpp/config/write_advice.h>
#include <etcdpp/net/errc.h>

namespace etcdpp::server {
namespace {

std::string advice_for_listening(std::error_code error, const config::Url& url) {
  if (error == std::errc::address_in_use) {
    if (url.unix_socket()) return "a file that is no socket has that path, so choose another one";
    return "stop the program that `ss -ltnp 'sport = :" + std::to_string(url.port()) +
           "'` shows, such as etcd, or choose another port. If it shows none, two URLs of this member have that port";
  }
  if (url.unix_socket()) return config::next_step_for_writing(error, base::parent_directory(url.socket_path()));
  if (error == std::errc::permission_denied) return "choose a port above 1023";
  if (error == std::errc::address_not_available) {
    return "this machine does not have that address, so choose one that `ip address` shows, or 0.0.0.0";
  }
  return {};
}

base::Error about_flag(const base::Error& error, const char* flag, const std::string& step) {
  return error.with_context(error.context + " (" + flag + ")").with_next_step(step);
}

std::optional<base::Error> explain_port(const base::Error& error, const config::Config& config) {
  // The ports are opened in this order. If two flags have the same URL, the later one has failed.
  std::optional<base::Error> explained;
  for (const auto& [flag, urls] : {std::pair{"--listen-client-urls", &config.listen_client_urls},
                                   std::pair{"--listen-client-http-urls", &config.listen_client_http_urls},
                                   std::pair{"--listen-metrics-urls", &config.listen_metrics_urls},
                                   std::pair{"--listen-peer-urls", &config.listen_peer_urls}}) {
    for (const config::Url& url : *urls) {
      if (error.context == net::kListenContext + url.text())
        explained = about_flag(error, flag, advice_for_listening(error.code, url));
    }
  }
  return explained;
}

base::Error explain_directory(const base::Error& error, const config::Config& config, base::Env& env) {
  const std::string data = config.effective_data_dir();
  // The data directory is made first.
  const bool of_log = !config.wal_dir.empty() &&
                      (error.context.contains(config.wal_dir) || (env.exists(data) && !error.context.contains(data)));
  const std::string& directory = of_log ? config.wal_dir : data;
  // Within a directory that exists, these errors are about single files.
  const bool of_one_file =
      error.code == std::errc::permission_denied || error.code == std::errc::no_such_file_or_directory;
  if (of_one_file && (env.exists(directory) || !env.check_access(directory))) return error;
  const std::string step = config::next_step_for_writing(error.code, directory);
  return step.empty() ? error : about_flag(error, of_log ? "--wal-dir" : "--data-dir", step);
}

std::string advice_for_members(const config::Config& config) {
  std::string own;
  for (const config::Url& url : config.initial_advertise_peer_urls) {
    own += (own.empty() ? "" : ",") + config.name + "=" + url.text();
  }
  return "--initial-cluster must list each member as NAME=URL, with URLs of its own. By --name and "
         "--initial-advertise-peer-urls, this one is " +
         own;
}

}  // namespace

base::Error with_next_step(base::Error error, const config::Config& config, base::Env& env) {
  if (!error.next_step.empty()) return error;
  if (error.code == config::Errc::kInvalidInitialCluster) return error.with_next_step(advice_for_members(config));
  if (error.code == net::Errc::kBadTlsFile)
    return error.with_next_step("put the right PEM file there, or correct the flag");
  if (error.code.category() != std::generic_category()) return error;
  if (const std::optional<base::Error> of_port = explain_port(error, config)) return *of_port;
  return explain_directory(error, config, env);
}

}  // namespace etcdpp::server
