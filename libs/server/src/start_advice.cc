#include "start_advice.h"

#include <optional>
#include <string>

#include <etcdpp/base/temporary.h>
#include <etcdpp/config/errc.h>
#include <etcdpp/config/write_advice.h>
#include <etcdpp/net/errc.h>

namespace etcdpp::server {
namespace {

std::string advice_for_listening(std::error_code error, const config::Url& url, const std::string& flag) {
  std::string where = " (" + flag + ")";
  if (error == std::errc::address_in_use) {
    if (url.unix_socket()) return where + "; a file that is no socket has that path, so choose another one";
    return where + "; stop the program that `ss -ltnp 'sport = :" + std::to_string(url.port()) +
           "'` shows, such as etcd, or choose another port. If it shows none, two URLs of this member have that port";
  }
  if (url.unix_socket()) return where + config::advice_for_writing(error, base::parent_directory(url.socket_path()));
  if (error == std::errc::permission_denied) return where + "; choose a port above 1023";
  if (error == std::errc::address_not_available) {
    return where + "; this machine does not have that address, so choose one that `ip address` shows, or 0.0.0.0";
  }
  return where;
}

std::optional<std::string> advice_for_port(const base::Error& error, const config::Config& config) {
  // In the order of the start, so the last URL that fits is the one that came second.
  std::optional<std::string> advice;
  for (const auto& [flag, urls] : {std::pair{"--listen-client-urls", &config.listen_client_urls},
                                   std::pair{"--listen-client-http-urls", &config.listen_client_http_urls},
                                   std::pair{"--listen-metrics-urls", &config.listen_metrics_urls},
                                   std::pair{"--listen-peer-urls", &config.listen_peer_urls}}) {
    for (const config::Url& url : *urls) {
      if (error.context == "listen on " + url.text()) advice = advice_for_listening(error.code, url, flag);
    }
  }
  return advice;
}

std::string advice_for_directory(const base::Error& error, const config::Config& config, base::Env& env) {
  const std::string data = config.effective_data_dir();
  // The data directory is made first.
  const bool of_log = !config.wal_dir.empty() &&
                      (error.context.contains(config.wal_dir) || (env.exists(data) && !error.context.contains(data)));
  const std::string& directory = of_log ? config.wal_dir : data;
  // Within a directory that exists, these errors are about single files.
  const bool of_one_file =
      error.code == std::errc::permission_denied || error.code == std::errc::no_such_file_or_directory;
  if (of_one_file && (env.exists(directory) || !env.check_access(directory))) return {};
  const std::string advice = config::advice_for_writing(error.code, directory);
  if (advice.empty()) return {};
  return (of_log ? " (--wal-dir)" : " (--data-dir)") + advice;
}

std::string advice_for_members(const config::Config& config) {
  std::string own;
  for (const config::Url& url : config.initial_advertise_peer_urls) {
    own += (own.empty() ? "" : ",") + config.name + "=" + url.text();
  }
  return "; --initial-cluster must list each member as NAME=URL, with URLs of its own. By --name and "
         "--initial-advertise-peer-urls, this one is " +
         own;
}

}  // namespace

base::Error with_next_step(base::Error error, const config::Config& config, base::Env& env) {
  if (error.code == config::Errc::kInvalidInitialCluster) error.context += advice_for_members(config);
  if (error.code == net::Errc::kBadTlsFile && !error.context.contains("; ")) {
    error.context += "; put the right PEM file there, or correct the flag";
  }
  // An error that begins with a flag has its advice.
  if (error.code.category() != std::generic_category() || error.context.starts_with("--")) return error;
  const std::optional<std::string> for_port = advice_for_port(error, config);
  error.context += for_port ? *for_port : advice_for_directory(error, config, env);
  return error;
}

}  // namespace etcdpp::server
