#pragma once

#include <memory>
#include <string>
#include <utility>

#include <etcdpp/net/tls.h>

#include "credential_files.h"
#include "failure_log.h"
#include "handshake_pool.h"

namespace etcdpp::net {

/// What the handshakes of a Tls share. Threads: any.
struct Tls::State {
  State(TlsSettings given, base::Logger& log)
      : settings(std::make_shared<const TlsSettings>(std::move(given))), logger(log), files(settings, log) {}

  /// These write to the log, unless that has happened too often.
  void report_rejected(const std::string& listener, const std::string& remote, const std::string& server_name,
                       const std::string& why, base::Instant now);
  void report_failed_dial(const std::string& address, const std::string& why, base::Instant now);

  const std::shared_ptr<const TlsSettings> settings;
  base::Logger& logger;
  CredentialFiles files;
  FailureLog failures;
  const std::shared_ptr<HandshakePool> pool = HandshakePool::shared();
};

}  // namespace etcdpp::net
