#pragma once

#include <string>
#include <string_view>

#include <etcdpp/base/env.h>

namespace etcdpp::config {

/// The data directory of the service of Debian's etcd. `defaults` is the text of its /etc/default/etcd: variables, of
/// which DAEMON_ARGS has flags. A configuration file that they name is read through `files`. Whatever cannot be
/// understood is left out.
std::string data_dir_of_etcd_service(std::string_view defaults, base::Env& files);

}  // namespace etcdpp::config
