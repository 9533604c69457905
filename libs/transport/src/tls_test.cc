// Two transports with mutual TLS.
#include <etcdpp/net/tls.h>

#include <memory>
#include <string>

#include <doctest/doctest.h>

#include "support/test_certificates.h"
#include "test_node.h"

namespace etcdpp::test {
namespace {

/// A node that trusts the file ca.pem, and presents a certificate of `ca`.
std::unique_ptr<Node> node_with_tls(raft::NodeId id, const CertificateFolder& folder, const TestCertificate& ca) {
  const TestCertificate own = ca.issue("member");
  const std::string file = folder.write(std::to_string(id), own.pem() + own.key_pem());
  return std::make_unique<Node>(id, 0, [&](Node& node) {
    const net::TlsSettings settings{.certificate = {file, "cert"},
                                    .key = {file, "key"},
                                    .trusted = {folder.path("ca.pem"), "ca"},
                                    .endpoint = "peer"};
    node.tls = net::Tls::load(settings, node.logger).value();
  });
}

TEST_CASE(
    "transport: a peer with a foreign certificate is neither heard nor taken for ended, until its CA is trusted") {
  const CertificateFolder folder;
  const auto ca = TestCertificate::authority("ca"), other = TestCertificate::authority("other");
  folder.write("ca.pem", ca.pem());
  const auto a = node_with_tls(1, folder, ca);
  auto b = node_with_tls(2, folder, other);
  a->transport->add_peer(2, {b->url()});
  b->transport->add_peer(1, {a->url()});
  b->transport->send({message_of(raft::MessageType::kVote, 2, 1, 7)});
  REQUIRE(b->member.eventually([](const auto& seen) { return seen.unreachable > 0; }));
  CHECK(eventually([&] { return a->logger.count("rejected connection on peer endpoint") >= 4; }));
  CHECK(eventually([&] { return a->logger.count("failed to connect to peer endpoint") >= 4; }));
  CHECK(a->member.seen().messages.empty());
  CHECK(a->member.seen().ended == 0);

  folder.write("ca.pem", ca.pem() + other.pem());
  REQUIRE(a->has_streams(4));
  REQUIRE(b->has_streams(4));
  raft::Message large = message_of(raft::MessageType::kApp, 1, 2, 1);
  large.entries.push_back({raft::EntryType::kNormal, 1, 1, base::SharedBytes(std::string(5'000'000, 'e'))});
  a->transport->send({large});
  REQUIRE(b->member.eventually([](const auto& seen) { return !seen.messages.empty(); }));
  CHECK((b->member.seen().messages.at(0).entries.at(0).data.view() == large.entries[0].data.view()));

  b.reset();
  CHECK(a->member.eventually([](const auto& seen) { return seen.ended == 1; }));
}

}  // namespace
}  // namespace etcdpp::test
