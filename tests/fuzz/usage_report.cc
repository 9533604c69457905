// Any bytes as the start of a request give a short prefix. As a member's report, they are refused or can be shown.

#include <cstdint>
#include <cstdlib>
#include <string_view>

#include <etcdpp/base/key_prefix.h>
#include <etcdpp/usage/codec.h>
#include <etcdpp/usage/ranges.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcdpp::usage;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  for (const std::string_view prefix :
       {prefix_of_range_request(bytes), prefix_of_txn_read(bytes).value_or(""), prefix_of_event(bytes)})
    if (prefix.size() > etcdpp::base::kMaxKeyPrefixBytes || !bytes.contains(prefix)) std::abort();
  if (const std::int64_t keys = keys_returned(bytes, 1000); keys < 0 || keys > 1000) std::abort();
  const auto report = decode_response(bytes, "m1");
  if (report && !decode_response(encode_response(*report), "m1")) std::abort();
  return 0;
}
