#include <etcdpp/member_tls/auto_tls.h>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/net/certificates.h>
#include <etcdpp/net/errc.h>

namespace etcdpp::server {
namespace {

base::Result<base::TemporaryFile> prepare_pem(base::Env& env, const std::string& path, const std::string& text,
                                              unsigned permissions) {
  ETCDPP_ASSIGN(auto file, base::TemporaryFile::create(env, path, ".tmp", permissions));
  ETCDPP_TRY(file.file().write_at(0, text));
  return file;
}

base::Result<> write_new_pair(base::Env& env, const config::TlsFiles& files, const std::vector<config::Url>& urls,
                              std::uint64_t years) {
  std::vector<std::string> hosts;
  hosts.reserve(urls.size());
  for (const config::Url& url : urls) hosts.push_back(url.hostname().empty() ? "localhost" : url.hostname());
  ETCDPP_ASSIGN(const net::KeyPair pair, net::make_self_signed(hosts, years));
  ETCDPP_ASSIGN(auto key, prepare_pem(env, files.key_file, pair.key, 0600));
  ETCDPP_ASSIGN(auto certificate, prepare_pem(env, files.cert_file, pair.certificate, 0644));
  // The certificate is missing until the end. So an interruption leaves no pair that does not match.
  if (env.exists(files.cert_file)) ETCDPP_TRY(env.remove(files.cert_file));
  ETCDPP_TRY(key.publish_over(files.key_file));
  return certificate.publish_over(files.cert_file);
}

/// A file that cannot be parsed, or that an operator has put there, is left alone.
bool is_due(const config::TlsFiles& files, std::chrono::seconds renewal) {
  net::SkippedParts skipped;
  const auto read = net::read_authorities(files.cert_file, skipped);
  if (!read || read->size() != 1) return false;
  const net::CertificateFacts& facts = read->front().facts();
  const std::int64_t now = base::SystemClock().wall_milliseconds() / 1000;
  // A clock that is set back by a little is no reason.
  const bool early = now + std::chrono::seconds(kLastMoment).count() < facts.not_before_seconds;
  return facts.subject == "O=etcd" && facts.issuer == facts.subject &&
         (early || now + renewal.count() > facts.not_after_seconds);
}

}  // namespace

base::Result<config::TlsFiles> self_signed_files(base::Env& env, const std::string& directory,
                                                 const std::vector<config::Url>& urls, std::uint64_t years,
                                                 base::Logger& logger, std::chrono::seconds renewal) {
  if (years == 0) return base::Error(net::Errc::kBadTlsSettings, "--self-signed-cert-validity must be greater than 0");
  config::TlsFiles files;
  files.cert_file = directory + "/cert.pem";
  files.key_file = directory + "/key.pem";
  if (!env.exists(files.cert_file) || !env.exists(files.key_file)) {
    ETCDPP_TRY(env.make_directories(directory));
    ETCDPP_TRY(write_new_pair(env, files, urls, years));
    logger.warn("automatically generate certificates", {{"path", files.cert_file}, {"years", years}});
  } else if (is_due(files, renewal)) {
    if (const auto made = write_new_pair(env, files, urls, years); !made) {
      logger.warn("failed to renew a self-signed certificate", {{"error", made.error().message()}});
    } else {
      logger.warn("renewed a self-signed certificate; a client that has a copy needs the new one",
                  {{"path", files.cert_file}, {"years", years}});
    }
  }
  return files;
}

}  // namespace etcdpp::server
