#pragma once

#include <doctest/doctest.h>

#include <map>
#include <string>
#include <utility>

#include <etcdpp/backend/bucket.h>
#include <etcdpp/base/env.h>
#include <etcdpp/bolt/file_writer.h>
#include <etcdpp/bolt/reader.h>
#include <etcdpp/mvcc/key_value.h>
#include <etcdpp/mvcc/revision.h>

namespace etcdpp::recovery {

using backend::Bucket;
/// The rows of a database by bucket and key.
using Rows = std::map<std::pair<Bucket, std::string>, std::string>;

inline std::string big_endian(std::uint64_t value) {
  std::string out(8, '\0');
  base::put_be64(out.data(), value);
  return out;
}

inline void put_key(Rows& rows, const std::string& key, std::int64_t revision, const std::string& value) {
  std::string row;
  mvcc::append_encoded({.key = key, .create_revision = revision, .mod_revision = revision, .version = 1, .value = value}, row);
  rows[{Bucket::kKey, std::string(mvcc::RowKeyBytes({revision, 0}, false).view())}] = row;
}
inline void delete_key(Rows& rows, const std::string& key, std::int64_t revision) {
  std::string row;
  mvcc::KeyValue deleted;
  deleted.key = key;
  mvcc::append_encoded(deleted, row);
  rows[{Bucket::kKey, std::string(mvcc::RowKeyBytes({revision, 0}, true).view())}] = row;
}

/// The database of a member whose revision is `keys` + 2. It has `keys` keys.
inline Rows example_rows(std::int64_t keys, std::size_t value_size = 20) {
  Rows rows;
  for (std::int64_t i = 0; i < keys; ++i) put_key(rows, "key" + std::to_string(i), i + 2, std::string(value_size, 'v'));
  delete_key(rows, "gone", keys + 2);
  rows[{Bucket::kAlarm, "\x08\x07\x10\x01"}] = "";
  rows[{Bucket::kAuth, "authRevision"}] = big_endian(1);
  rows[{Bucket::kCluster, "clusterVersion"}] = "3.7.0";
  rows[{Bucket::kLease, big_endian(9)}] = "\x08\x09\x10\x3c";
  rows[{Bucket::kMembers, "a1"}] = R"({"id":161,"peerURLs":["http://old:2380"],"name":"old"})";
  rows[{Bucket::kMembersRemoved, "b2"}] = "removed";
  rows[{Bucket::kMeta, "confState"}] = R"({"voters":[161],"auto_leave":false})";
  rows[{Bucket::kMeta, "consistent_index"}] = big_endian(4711);
  rows[{Bucket::kMeta, "storageVersion"}] = "3.7.0";
  rows[{Bucket::kMeta, "term"}] = big_endian(12);
  return rows;
}

inline void write_snapshot(base::Env& env, const std::string& path, const Rows& rows, bool hash = true) {
  REQUIRE(env.make_directories(path.substr(0, path.rfind('/') + 1)));
  const auto file = bolt::FileWriter::create(env, path);
  REQUIRE(file.has_value());
  auto row = rows.begin();
  for (const Bucket bucket : backend::kBuckets) {
    REQUIRE((*file)->rows().begin_bucket(backend::bucket_name(bucket)).has_value());
    for (; row != rows.end() && row->first.first == bucket; ++row) REQUIRE((*file)->rows().add(row->first.second, row->second).has_value());
  }
  REQUIRE((*file)->finish(hash).has_value());
}

inline Rows read_etcd_database(base::Env& env, const std::string& path) {
  Rows rows;
  const auto reader = bolt::Reader::open(env, path);
  REQUIRE(reader.has_value());
  for (const Bucket bucket : backend::kBuckets) {
    REQUIRE((*reader)->scan(backend::bucket_name(bucket), {}, [&](base::BytesView key, base::BytesView value) -> base::Result<> {
      rows.emplace(std::pair(bucket, std::string(key)), value);
      return {};
    }));
  }
  return rows;
}

}  // namespace etcdpp::recovery
