#include "kms/key_records.h"

#include <algorithm>

#include "base/json/codec.h"

namespace predastore::kms {

const KeyVersion* MasterKey::find(std::uint32_t number) const {
  const auto found = std::ranges::find(versions, number, &KeyVersion::number);
  return found == versions.end() ? nullptr : &*found;
}

bool MasterKey::has_retired(std::uint32_t number) const {
  const KeyVersion* const version = find(number);
  return version == nullptr || version->is_retired;
}

std::string MasterKey::encode() const { return encode_json(*this); }

std::optional<MasterKey> MasterKey::decode(std::string_view text) {
  MasterKey key;
  if (!decode_json(text, key) || key.versions.empty()) return std::nullopt;
  return key;
}

std::string BucketKey::encode() const { return encode_json(*this); }

std::optional<BucketKey> BucketKey::decode(std::string_view text) {
  BucketKey key;
  if (!decode_json(text, key) || key.id.empty()) return std::nullopt;
  return key;
}

Result<void> check_key_name(std::string_view name) {
  constexpr std::size_t kNameMaxBytes = 64;
  constexpr std::string_view kAllowed =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_./";
  if (!name.empty() && name.size() <= kNameMaxBytes &&
      name.find_first_not_of(kAllowed) == std::string_view::npos)
    return {};
  return make_error(ErrorCode::InvalidArgument,
                    "a key name must have 1 to 64 characters of A-Z a-z 0-9 - _ . /");
}

}  // namespace predastore::kms
