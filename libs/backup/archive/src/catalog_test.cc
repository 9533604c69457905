#include <etcdpp/archive/catalog.h>

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

#include <etcdpp/archive/retention.h>
#include <etcdpp/base/random.h>

namespace etcdpp::archive {
namespace {

/// Every second entry makes a revision, and each takes a second.
wal::Moment moment_at(std::uint64_t index) {
  return {static_cast<std::int64_t>(index) * 1000, index, static_cast<std::int64_t>(index) / 2 + 1};
}

Catalog random_catalog(base::Random& random) {
  Catalog catalog;
  for (std::uint64_t count = 1 + random.below(20); count > 0; --count) {
    const std::uint64_t after = random.below(40);
    Item item{.end = moment_at(after + 1 + random.below(6))};
    if (!random.one_in(4)) item = {.kind = Item::Kind::kChunk, .end = item.end, .after = after};
    catalog.items.push_back(item);
  }
  std::ranges::sort(catalog.items, {}, name_of);
  return catalog;
}

/// The slow way: one entry at a time.
std::set<std::uint64_t> reachable_in(const Catalog& catalog) {
  std::set<std::uint64_t> reached;
  for (std::uint64_t index = 0; index < 50; ++index) {
    for (const Item& item : catalog.items) {
      const bool begins = item.is_chunk() ? item.after == 0 && index == 0 : item.end.index == index;
      if (begins || (reached.contains(index - 1) && item.continues(index - 1))) reached.insert(index);
    }
  }
  return reached;
}

}  // namespace

TEST_CASE("archive names: they are those of the format, and no others are ours") {
  const Timeline timeline{1'772'366'400'250, 0xc1, 0xabc};
  const Item chunk{Item::Kind::kChunk, {1'772'366'405'000, 12, 7}, 0xa1, 0xf, 300, true, 9, 0xb, 2, 0xd};
  CHECK(path_of(timeline, chunk) ==
        "20260301T120000.250Z-00000000000000c1-0000000000000abc/"
        "00000000000000000012-7-20260301T120005.000Z-a1-f-300-9-b-2-d.wal.zst.age");
  CHECK(parse_timeline(folder_of(timeline)) == timeline);
  CHECK(parse_item(name_of(chunk)) == chunk);
  const Item database{.end = chunk.end, .bytes = 4128};
  CHECK(parse_item(name_of(database)) == database);
  for (const std::string& name : {name_of(chunk) + ".copy", "0" + name_of(chunk), std::string(), folder_of(timeline)})
    CHECK_FALSE(parse_item(name));
}

TEST_CASE("archive coverage: its windows and gaps are what the objects reach and lack") {
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    CAPTURE(seed);
    base::Random random(seed);
    const Catalog catalog = random_catalog(random);
    const Coverage coverage = catalog.coverage();
    std::set<std::uint64_t> told;
    for (const auto& [first, last] : coverage.windows())
      for (std::uint64_t index = first.index; index <= last.index; ++index) told.insert(index);
    REQUIRE(told == reachable_in(catalog));
    for (const Gap& gap : coverage.gaps()) {
      CHECK(gap.first_entry <= gap.last_entry);
      CHECK_FALSE(catalog.chunk_after(gap.first_entry - 1));
      CHECK_FALSE(catalog.chunk_after(gap.last_entry - 1));
    }
    if (!told.contains(coverage.newest()->index)) CHECK_FALSE(coverage.gaps().empty());
  }
}

TEST_CASE("archive coverage: the order of a listing does not matter") {
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    CAPTURE(seed);
    base::Random random(seed);
    Catalog catalog = random_catalog(random);
    const auto resumption = catalog.coverage().resumption(0);
    for (Item& item : catalog.items) std::swap(item, catalog.items[random.below(catalog.items.size())]);
    const Coverage coverage = catalog.coverage();
    CHECK(coverage.is_ordered());
    CHECK(coverage.resumption(0) == resumption);
    const std::set<std::uint64_t> reachable = reachable_in(catalog);
    for (std::uint64_t index = 0; index < 50; ++index)
      CHECK(coverage.start_for(index).has_value() == reachable.contains(index));
  }
}

TEST_CASE("archive expiry: every later state stays restorable, with the same keys") {
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    CAPTURE(seed);
    base::Random random(seed);
    // Objects without encryption, with encryption, and both together.
    std::vector<Catalog> catalogs{random_catalog(random), random_catalog(random)};
    for (Item& item : catalogs[1].items) item.encrypted = true;
    Catalog both = catalogs[0];
    both.items.insert(both.items.end(), catalogs[1].items.begin(), catalogs[1].items.end());
    catalogs.push_back(both);
    Listing listing(both.timeline);
    for (const Item& item : both.items) listing.add(item, std::nullopt);
    CHECK_FALSE(plan_expiry(listing, 99).has_value());
    if (listing.snapshots.empty()) continue;
    const std::uint64_t cutoff = listing.snapshots[random.below(listing.snapshots.size())].item.end.index;
    const Expiry expiry = plan_expiry(listing, cutoff).value();
    for (Catalog& catalog : catalogs) {
      const std::set<std::uint64_t> before = reachable_in(catalog);
      std::erase_if(catalog.items, [&](const Item& item) { return expiry.includes(item); });
      const std::set<std::uint64_t> after = reachable_in(catalog);
      for (const std::uint64_t index : before)
        if (index >= cutoff) CHECK(after.contains(index));
    }
  }
}

}  // namespace etcdpp::archive
