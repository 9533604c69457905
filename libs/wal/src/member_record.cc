#include <etcdpp/wal/member_record.h>

#include <etcdpp/base/json_string.h>

#include "json_text.h"

namespace etcdpp::wal {

std::string quoted_list(const std::vector<std::string>& items) {
  std::string out = "[";
  for (const std::string& item : items) out += (out.size() > 1 ? "," : "") + base::json_string(item);
  return out + "]";
}

std::string member_json(const MemberRecord& member) {
  std::string out = "{\"id\":" + std::to_string(member.id) + ",\"peerURLs\":" + quoted_list(member.peer_urls);
  if (member.is_learner) out += ",\"isLearner\":true";
  if (!member.name.empty()) out += ",\"name\":" + base::json_string(member.name);
  if (!member.client_urls.empty()) out += ",\"clientURLs\":" + quoted_list(member.client_urls);
  return out + '}';
}

}  // namespace etcdpp::wal
