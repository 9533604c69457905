#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace etcdpp::keys {

/// The first byte of an element of DER (ITU-T X.690).
enum class Tag : std::uint8_t {
  kBoolean = 0x01,
  kInteger = 0x02,
  kBitString = 0x03,
  kOctetString = 0x04,
  kNull = 0x05,
  kObjectId = 0x06,
  kUtf8String = 0x0c,
  kNumericString = 0x12,
  kPrintableString = 0x13,
  kT61String = 0x14,
  kIa5String = 0x16,
  kUtcTime = 0x17,
  kGeneralizedTime = 0x18,
  kBmpString = 0x1e,
  kSequence = 0x30,
  kSet = 0x31,
  // The fields [0], [1] and so on. A group contains further elements.
  kField0 = 0x80,
  kField1 = 0x81,
  kField2 = 0x82,
  kField6 = 0x86,
  kField7 = 0x87,
  kGroup0 = 0xa0,
  kGroup1 = 0xa1,
  kGroup3 = 0xa3,
};

struct DerElement {
  Tag tag{};
  std::string_view content{};
  std::string_view encoded{};  ///< with tag and length
};

/// Reads elements of DER one after the other, as strictly as Go does: lengths and integers must have their shortest
/// form. As in Go, it is no error if the input has further elements after those that are read.
///
/// A reader and those that enter() makes share one flag. The first fault clears it, and from then on all results are
/// empty. So a parser reads a whole structure, and looks at the flag once.
///
/// Ownership: the bytes and the flag must outlive the reader, and the bytes its results too.
class DerReader {
 public:
  DerReader(std::string_view bytes, bool& sound) : rest_(bytes), sound_(&sound) {}

  bool more() const { return *sound_ && !rest_.empty(); }
  bool is_at(Tag tag) const { return more() && static_cast<Tag>(rest_[0]) == tag; }
  std::string_view rest() const { return rest_; }
  /// Notes a fault unless the condition holds.
  void require(bool condition) const { *sound_ = *sound_ && condition; }

  DerElement any();
  DerElement element(Tag tag);
  std::string_view content(Tag tag) { return element(tag).content; }
  DerReader enter(Tag tag) { return within(content(tag)); }
  /// The result has nothing to read if the next element has another tag.
  DerReader enter_if_present(Tag tag) { return is_at(tag) ? enter(tag) : within({}); }
  /// A reader of other bytes with the same flag.
  DerReader within(std::string_view bytes) const { return {bytes, *sound_}; }

  bool boolean();
  /// The bytes of an integer of any size, in two's complement.
  std::string_view big_integer(Tag tag = Tag::kInteger);
  std::int64_t integer(Tag tag = Tag::kInteger);
  /// The bytes of a bit string. The first bit is the highest of the first byte.
  std::string_view bits();
  /// The content of an object identifier. Go allows 31 bits for each of its numbers, except in policies.
  std::string_view object_id();
  std::string_view long_object_id();

 private:
  std::string_view rest_;
  bool* sound_;
};

/// Encodes one element.
std::string der_element(Tag tag, std::string_view content);

}  // namespace etcdpp::keys
