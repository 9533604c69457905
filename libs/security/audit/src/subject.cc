#include <etcdpp/audit/subject.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include <google/protobuf/descriptor.h>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/url_passwords.h>
#include <etcdpp/proto/foreign_message.h>
#include <etcdpp/proto/wire.h>

#include "json_text.h"

namespace etcdpp::audit {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

/// The messages that name a key, and what they do with it.
constexpr std::pair<std::string_view, std::string_view> kOperations[] = {
    {"PutRequest", "put"},
    {"RangeRequest", "get"},
    {"Compare", "compare"},
    {"DeleteRangeRequest", "delete"},
    {"UnlockRequest", "delete"},
    {"WatchCreateRequest", "watch"},
    {"LeaderKey", "leader"},
    {"Permission", "grant"},
    {"AuthRoleRevokePermissionRequest", "revoke"},
};

/// The other fields that a line shows. Ids are hexadecimal, as etcdctl writes them.
constexpr auto kIds = std::to_array<std::string_view>({"ID", "lease", "memberID", "targetID"});
constexpr auto kArguments = std::to_array<std::string_view>(
    {"name", "user", "role", "permType", "no_password", "TTL", "revision", "isLearner", "action", "alarm", "version"});

template <typename Names>
bool is_listed(const Names& names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

std::string number_json(const FieldDescriptor& field, std::uint64_t number) {
  if (is_listed(kIds, field.name())) return json_text(base::hex(number));
  if (field.type() == FieldDescriptor::TYPE_BOOL) return number != 0 ? "true" : "false";
  const auto* const named =
      field.enum_type() ? field.enum_type()->FindValueByNumber(static_cast<int>(number)) : nullptr;
  return named ? json_text(named->name()) : std::to_string(static_cast<std::int64_t>(number));
}

/// Visits the fields of a request in their order. Transactions may be nested too deeply for recursion.
class RequestWalk {
 public:
  Subject through(const Descriptor& type, std::string_view request) {
    enter(type, request, {});
    while (!open_.empty()) {
      if (open_.back().fields.next()) {
        visit(open_.back());
      } else {
        leave();
      }
    }
    for (const auto& [name, json] : arguments_)
      subject_.arguments += (subject_.arguments.empty() ? "\"" : ",\"") + std::string(name) + "\":" + json;
    subject_.changes_nothing = (type.name() == "TxnRequest" && !writes_) ||
                               (type.name() == "AlarmRequest" && arguments_["action"] == "\"GET\"");
    return std::move(subject_);
  }

 private:
  struct Message {
    const Descriptor* type;
    proto::WireReader fields;
    std::string_view branch;  // of the outermost transaction
    std::string_view operation{};
    std::string_view key{};
    std::string_view range_end{};
    std::uint64_t lease = 0;

    /// Whether its numbers are details of reading and writing, and no arguments of the call.
    bool is_plain() const {
      return !branch.empty() || operation == "get" || operation == "compare" || operation == "watch";
    }
  };

  void enter(const Descriptor& type, std::string_view bytes, std::string_view branch) {
    if (open_.size() > proto::kMaxMessageDepth) return;  // no server executes such a request
    Message& message = open_.emplace_back(Message{.type = &type, .fields = proto::WireReader(bytes), .branch = branch});
    for (const auto& [name, operation] : kOperations)
      if (type.name() == name) message.operation = operation;
    if (message.is_plain()) return;
    // The first value of an enumeration, such as READ, is not sent.
    for (int i = 0; i < type.field_count(); ++i) {
      const FieldDescriptor& field = *type.field(i);
      if (field.enum_type() && is_listed(kArguments, field.name()))
        arguments_.try_emplace(field.name(), number_json(field, 0));
    }
  }

  void visit(Message& message) {
    const proto::WireReader& value = message.fields;
    const FieldDescriptor* const field = message.type->FindFieldByNumber(static_cast<int>(value.number()));
    if (!field) return;
    const bool has_bytes = field->message_type() || field->cpp_type() == FieldDescriptor::CPPTYPE_STRING;
    if (has_bytes ? !value.is_bytes() : !value.is_varint()) return;  // a parser ignores it too
    const std::string_view name = field->name();
    if (field->message_type()) {
      const bool branches = message.branch.empty() && (name == "success" || name == "failure");
      enter(*field->message_type(), value.bytes(), branches ? name : message.branch);
    } else if (name == "key") {
      message.key = value.bytes();
    } else if (name == "range_end") {
      message.range_end = value.bytes();
    } else if (name == "lease" && message.operation == "put") {
      message.lease = value.varint();
    } else if (name == "peerURLs") {
      add_argument(*field, json_text(base::url_without_secrets(value.bytes())));
    } else if (!message.is_plain() && (is_listed(kArguments, name) || is_listed(kIds, name))) {
      add_argument(*field, has_bytes ? json_text(value.bytes()) : number_json(*field, value.varint()));
      if (name == "name") subject_.name = base::without_url_passwords(value.bytes()).substr(0, 2 * kLongestText);
    }
  }

  void add_argument(const FieldDescriptor& field, const std::string& json) {
    std::string& known = arguments_[field.name()];
    if (!field.is_repeated()) {
      known = json;
    } else if (known.empty()) {
      known = '[' + json + ']';
    } else if (known.size() < kMostKeyBytes) {
      known.insert(known.size() - 1, ',' + json);
    }
  }

  void leave() {
    const Message message = open_.back();
    open_.pop_back();
    if (message.operation.empty()) return;
    writes_ = writes_ || message.operation == "put" || message.operation == "delete";
    std::string& keys = subject_.keys;
    if (keys.size() >= kMostKeyBytes) {
      ++subject_.more_keys;
      return;
    }
    keys.append(keys.empty() ? "" : ",").append(R"({"op":")").append(message.operation);
    keys.append(R"(","key":)").append(json_text(message.key));
    if (!message.range_end.empty()) keys.append(R"(,"range_end":)").append(json_text(message.range_end));
    if (message.lease != 0) keys.append(R"(,"lease":)").append(json_text(base::hex(message.lease)));
    if (!message.branch.empty()) keys.append(R"(,"branch":)").append(json_text(message.branch));
    keys += '}';
  }

  std::vector<Message> open_;
  std::map<std::string_view, std::string> arguments_;  // the descriptors own the names
  bool writes_ = false;
  Subject subject_;
};

}  // namespace

SubjectReader::SubjectReader(std::string_view method) {
  std::string name(method.substr(method.starts_with('/') ? 1 : 0));
  std::ranges::replace(name, '/', '.');
  const auto* const found = google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(name);
  if (found) type_ = found->input_type();
}

Subject SubjectReader::read(std::string_view request) const {
  return type_ ? RequestWalk().through(*type_, request) : Subject();
}

}  // namespace etcdpp::audit
