#include "key_knowledge.h"

namespace etcdpp::inspect::log {

namespace {

Answer either(Answer a, Answer b) {
  return a == b ? a : Answer::kMaybe;
}

// Goes through the branches that a request may take.
class RequestWalk {
 public:
  RequestWalk(base::BytesView key, const KeyKnowledge& known, const LeaseKnowledge& leases, Outlook& outlook)
      : key_(key), known_(known), leases_(leases), outlook_(outlook) {}

  // The result says whether the operation writes, if it is reached.
  Answer operation(std::uint32_t what, base::BytesView body, bool reached, int depth) {
    switch (what) {
      case kOpPut:
        return put(read_put(body), reached);
      case kOpDelete:
        return erase(read_range(body, true), reached);
      case kOpTxn:
        return depth < kMaxNesting ? txn(body, reached, depth + 1) : Answer::kMaybe;
      case kOpRange:
        if (read_range(body, false).revision != 0) doubt("it reads a revision that may not have been there");
        return Answer::kNo;
      default:
        return Answer::kNo;
    }
  }

  Answer revoke(std::uint64_t lease) {
    if (lease == 0 || !known_.lease.holds(static_cast<std::int64_t>(lease))) return Answer::kMaybe;
    outlook_.steps.push_back({{}, known_.lease.exact(), {}});
    return known_.lease.exact() ? Answer::kYes : Answer::kMaybe;
  }

 private:
  Answer txn(base::BytesView body, bool reached, int depth) {
    Answer succeeds = Answer::kYes;
    each_compare(body, [&](const Compare& compare) {
      const bool of_key = compare.key == key_ && compare.end.empty();
      succeeds = std::min(succeeds, of_key ? known_.satisfies(compare) : Answer::kMaybe);
      return succeeds != Answer::kNo;
    });
    const auto branch = [&](bool success) {
      Answer writes = Answer::kNo;
      each_operation(body, success, [&](std::uint32_t what, base::BytesView inner) {
        writes = std::max(writes, operation(what, inner, reached && succeeds != Answer::kMaybe, depth));
        return true;
      });
      return writes;
    };
    if (succeeds != Answer::kMaybe) return branch(succeeds == Answer::kYes);
    const Answer on_success = branch(true);
    return either(on_success, branch(false));
  }

  Answer put(const Put& request, bool reached) {
    if (request.lease != 0) require(lease_exists(request.lease), reached, kNoLease, "a lease may not have existed");
    if (request.ignore_value || request.ignore_lease)
      require(request.key == key_ ? known_.exists() : Answer::kMaybe, reached, kNoKey, "a key may not have existed");
    if (request.key == key_) outlook_.steps.push_back({request, reached, sub_});
    sub_ = reached && sub_ ? std::optional(*sub_ + 1) : std::nullopt;
    return Answer::kYes;
  }

  Answer erase(const Range& range, bool reached) {
    const bool of_key = range.includes(key_);
    if (of_key) outlook_.steps.push_back({{}, reached, range.key == key_ ? sub_ : std::nullopt});
    sub_.reset();
    if (of_key && (range.end.empty() || known_.exists() == Answer::kYes)) return known_.exists();
    return Answer::kMaybe;
  }

  Answer lease_exists(std::uint64_t lease) const {
    if (known_.lease.exact() && known_.lease.holds(static_cast<std::int64_t>(lease))) return Answer::kYes;
    const auto found = leases_.find(lease);
    if (found == leases_.end()) return Answer::kMaybe;
    return found->second ? Answer::kYes : Answer::kNo;
  }

  void require(Answer fulfilled, bool reached, const char* refusal, const char* why) {
    if (fulfilled == Answer::kNo && reached && outlook_.refused == nullptr) outlook_.refused = refusal;
    if (fulfilled != Answer::kYes) doubt(why);
  }
  void doubt(const char* why) {
    if (outlook_.doubt == nullptr) outlook_.doubt = why;
  }

  static constexpr const char* kNoLease = "etcdserver: requested lease not found";
  static constexpr const char* kNoKey = "etcdserver: key not found";

  const base::BytesView key_;
  const KeyKnowledge& known_;
  const LeaseKnowledge& leases_;
  Outlook& outlook_;
  std::optional<std::int64_t> sub_ = 0;
};

}  // namespace

KeyKnowledge KeyKnowledge::absent() {
  const Between zero = Between::exactly(0);
  return {zero, zero, zero, zero, {}};
}

Answer KeyKnowledge::satisfies(const Compare& compare) const {
  const auto answer = [&](int order) { return compare.accepts(order) ? Answer::kYes : Answer::kNo; };
  const auto of_number = [&](const Between& number) {
    const auto order = [&](std::int64_t n) { return n < compare.number ? -1 : n > compare.number ? 1 : 0; };
    const Answer at_ends = either(answer(order(number.least)), answer(order(number.most)));
    return number.holds(compare.number) ? either(at_ends, answer(0)) : at_ends;
  };
  switch (compare.target) {
    case Compare::kVersion:
      return of_number(version);
    case Compare::kCreate:
      return of_number(created);
    case Compare::kMod:
      return of_number(modified);
    case Compare::kLease:
      return of_number(lease);
    case Compare::kValue:
      // An absent key has no value to compare.
      return std::min(exists(), value ? answer(base::BytesView(*value).compare(compare.value)) : Answer::kMaybe);
    default:
      return Answer::kMaybe;
  }
}

KeyKnowledge KeyKnowledge::after(const Put& put, Between revision) const {
  KeyKnowledge next;
  next.modified = revision;
  next.version = version.next();
  next.created = exists() == Answer::kNo ? revision : exists() == Answer::kYes ? created : Between{1, revision.most};
  next.lease = put.ignore_lease ? lease : Between::exactly(static_cast<std::int64_t>(put.lease));
  next.value = put.ignore_value ? value : base::Bytes(put.value);
  return next;
}

KeyKnowledge KeyKnowledge::or_else(const KeyKnowledge& other) const {
  KeyKnowledge any{created.or_else(other.created), modified.or_else(other.modified), version.or_else(other.version),
                   lease.or_else(other.lease), exists() == Answer::kNo ? other.value : value};
  if (other.exists() != Answer::kNo && any.value != other.value) any.value.reset();
  return any;
}

Outlook look_ahead(const EntryView& entry, base::BytesView key, const KeyKnowledge& known, const LeaseKnowledge& leases,
                   const char* doubt) {
  Outlook outlook;
  outlook.doubt = doubt;
  RequestWalk walk(key, known, leases, outlook);
  switch (entry.request != nullptr ? entry.request->number : 0) {
    case kRequestPut:
      outlook.makes_revision = walk.operation(kOpPut, entry.body, true, 0);
      break;
    case kRequestDeleteRange:
      outlook.makes_revision = walk.operation(kOpDelete, entry.body, true, 0);
      break;
    case kRequestTxn:
      outlook.makes_revision = walk.operation(kOpTxn, entry.body, true, 0);
      break;
    case kRequestLeaseRevoke:
      outlook.makes_revision = walk.revoke(number_field(entry.body, 1));
      break;
    default:
      break;
  }
  if (outlook.doubt != nullptr) outlook.makes_revision = std::min(outlook.makes_revision, Answer::kMaybe);
  if (outlook.refused != nullptr) outlook.makes_revision = Answer::kNo;
  return outlook;
}

}  // namespace etcdpp::inspect::log
