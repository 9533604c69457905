#include <etcdpp/query/read_only_txn.h>

#include <algorithm>

#include <etcdpp/query/range_selection.h>

namespace etcdpp::server {

base::Result<std::optional<UnreadAnswer>> ReadOnlyTxn::plan(const mvcc::Views& views, const mvcc::RangeReader& reader, std::size_t budget) {
  ETCDPP_TRY(reader.check(pin_));
  for (std::size_t done = 0; compared_ < request_->compare_size(); ++compared_, ++done) {
    if (!comparison_) {
      // Each step may have looked at as many keys as the budget allows. Single keys cost little.
      if (done * 20 > budget || (done > 0 && !request_->compare(compared_).range_end().empty())) return std::optional<UnreadAnswer>();
      comparison_.emplace(request_->compare(compared_), revision_);
    }
    ETCDPP_ASSIGN(const std::optional<bool> held, comparison_->step(reader, budget));
    if (!held) return std::optional<UnreadAnswer>();
    comparison_.reset();
    if (*held) continue;
    ETCDPP_ASSIGN(UnreadAnswer otherwise, answer(views, reader, false));
    return std::optional(std::move(otherwise));
  }
  ETCDPP_ASSIGN(UnreadAnswer then, answer(views, reader, true));
  return std::optional(std::move(then));
}

base::Result<UnreadAnswer> ReadOnlyTxn::answer(const mvcc::Views& views, const mvcc::RangeReader& reader, bool succeeded) {
  UnreadAnswer unread{.requests = request_, .parts = {}, .pin = std::move(pin_)};
  unread.parts.push_back({.kind = AnswerPart::Kind::kTxn, .succeeded = succeeded, .revision = revision_});
  std::int64_t oldest = revision_;
  for (const auto& op : succeeded ? request_->success() : request_->failure()) {
    const auto& range = op.request_range();
    ETCDPP_TRY(check_range_revision(range.revision(), revision_, views.compact_revision()));
    const std::int64_t at = range.revision() > 0 ? range.revision() : revision_;
    oldest = std::min(oldest, at);
    unread.parts.push_back({.kind = AnswerPart::Kind::kRange, .request = &range, .before = mvcc::behind(at), .revision = revision_});
  }
  unread.parts.front().end = static_cast<std::uint32_t>(unread.parts.size());
  if (oldest < revision_) {
    auto pin = views.hold(oldest);
    if (!pin) return base::Error(mvcc::Errc::kCompacted);
    ETCDPP_TRY(reader.check(*pin));
    unread.pin = *std::move(pin);
  }
  return unread;
}

base::Result<> check_range_revision(std::int64_t revision, std::int64_t current, std::int64_t compacted) {
  if (revision == 0) return {};
  if (revision > current) return base::Error(mvcc::Errc::kFutureRevision);
  if (revision < compacted) return base::Error(mvcc::Errc::kCompacted);
  return {};
}

base::Result<> run_read_only_txn(const mvcc::RangeReader& reader, const etcdserverpb::TxnRequest& request, etcdserverpb::TxnResponse& response) {
  Path path;
  ETCDPP_TRY(choose_path(reader, request, nullptr, path));
  const mvcc::View& view = reader.view();
  response.set_succeeded(path.front());
  const auto& operations = branch(request, path.front());
  for (const etcdserverpb::RequestOp& op : operations)
    ETCDPP_TRY(check_range_revision(op.request_range().revision(), view.revision, view.compact_revision));
  for (const etcdserverpb::RequestOp& op : operations) {
    ETCDPP_ASSIGN(const RangeSelection selection, select_range(reader, op.request_range()));
    ETCDPP_TRY(fill_response(selection, *response.add_responses()->mutable_response_range()));
  }
  response.mutable_header()->set_revision(view.revision);
  return {};
}

}  // namespace etcdpp::server
