#include "crypto/key_bundle.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/codec.h"
#include "base/text.h"
#include "crypto/gfshare_library.h"
#include "crypto/key_wrap.h"
#include "crypto/sealed.h"
#include "digest/crc.h"
#include "digest/hash.h"

namespace predastore::crypto {
namespace {

constexpr std::string_view kBundleMagic = "PKB1";

struct SharePoint {
  std::uint8_t index;
  std::string value;
};

// The library interpolates at 0, so the indexes are shifted by `index`: XOR adds in GF(256).
std::string interpolate(std::array<SharePoint, 2> points, std::uint8_t index) {
  // The decoder calls this function only to wipe its memory.
  [[maybe_unused]] static const auto wipe =
      gfshare_fill_rand = [](unsigned char* bytes, unsigned size) { OPENSSL_cleanse(bytes, size); };
  std::array<unsigned char, 2> indexes{};
  for (std::size_t i = 0; i < points.size(); ++i) {
    PREDA_ASSERT(points.at(i).value.size() == kKeyBytes);
    if (points.at(i).index == index) return points.at(i).value;
    indexes.at(i) = static_cast<unsigned char>(points.at(i).index ^ index);
  }
  gfshare_ctx* const context = gfshare_ctx_init_dec(indexes.data(), 2, kKeyBytes);
  PREDA_ASSERT(context != nullptr);
  const auto raw = [](std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); };
  gfshare_ctx_dec_giveshare(context, 0, raw(points[0].value));
  gfshare_ctx_dec_giveshare(context, 1, raw(points[1].value));
  std::string value(kKeyBytes, '\0');
  gfshare_ctx_dec_extract(context, raw(value));
  gfshare_ctx_free(context);
  return value;
}

}  // namespace

std::string encode_bundle(const KeyBundle& bundle) {
  Encoder out;
  out.string(bundle.active_id).string(bundle.server_path);
  out.le(static_cast<std::uint16_t>(bundle.directories.size()));
  for (const std::string& directory : bundle.directories) out.string(directory);
  out.le(static_cast<std::uint16_t>(bundle.shares.size()));
  for (const KeyShare& share : bundle.shares) {
    out.string(share.key_id).le(share.generation).le(static_cast<std::uint8_t>(share.sharing));
    out.le(share.index).le(share.index_max).string(share.value).string(share.earlier_keys);
  }
  const std::string body = std::move(out).take();
  Encoder file;
  file.raw(as_bytes(kBundleMagic)).le(digest::crc32(as_bytes(body))).raw(as_bytes(body));
  return std::move(file).take();
}

Result<KeyBundle> decode_bundle(std::string_view bytes) {
  const auto damaged = [] { return make_error(ErrorCode::Corruption, "damaged key shares"); };
  if (bytes.size() < 8 || !bytes.starts_with(kBundleMagic)) return damaged();
  Decoder in{as_bytes(bytes.substr(4))};
  if (in.le<std::uint32_t>() != digest::crc32(as_bytes(bytes.substr(8)))) return damaged();
  KeyBundle bundle;
  bundle.active_id = in.string();
  bundle.server_path = in.string();
  bundle.directories.resize(in.le<std::uint16_t>());
  for (std::string& directory : bundle.directories) directory = in.string();
  for (auto count = in.le<std::uint16_t>(); count > 0; --count) {
    KeyShare& share = bundle.shares.emplace_back();
    share.key_id = in.string();
    share.generation = in.le<std::uint64_t>();
    share.sharing = static_cast<Sharing>(in.le<std::uint8_t>());
    share.index = in.le<std::uint8_t>();
    share.index_max = in.le<std::uint8_t>();
    share.value = in.string();
    share.earlier_keys = in.string();
    if (share.value.size() != kKeyBytes || share.sharing > Sharing::peers) return damaged();
  }
  if (encode_bundle(bundle) != bytes) return damaged();
  return bundle;
}

std::string bundle_key_id(const Secret& key) {
  const std::string hash = digest::hmac_sha256(key.reveal(), "predastore bundle id");
  return to_hex(as_bytes(hash).first(16));
}

// The second point is pseudorandom instead of random, so that peers need not coordinate, and a new
// drive can get a share that matches the share of an absent drive.
std::string share_of(const Secret& key, std::uint8_t index) {
  SharePoint last{kShareIndexMax + 1, digest::hmac_sha256(key.reveal(), "predastore bundle share")};
  return interpolate({SharePoint{0, std::string{key.reveal()}}, std::move(last)}, index);
}

std::vector<Secret> split_keys(std::string_view concatenated) {
  std::vector<Secret> keys;
  for (; concatenated.size() >= kKeyBytes; concatenated.remove_prefix(kKeyBytes))
    keys.emplace_back(std::string{concatenated.substr(0, kKeyBytes)});
  return keys;
}

void BundleKeys::add(const Secret& key) {
  const std::lock_guard lock(mutex_);
  keys_.emplace(bundle_key_id(key), key);
  open_earlier_keys();
}

void BundleKeys::add(const KeyBundle& bundle) {
  const std::lock_guard lock(mutex_);
  for (const KeyShare& share : bundle.shares) {
    if (share.key_id == bundle.active_id && share.generation > active_.generation) active_ = share;
    if (std::ranges::count(unopened_, share) == 0) unopened_.push_back(share);
    combine(share);
  }
  open_earlier_keys();
}

std::optional<Secret> BundleKeys::find(const std::string& id) const {
  const std::lock_guard lock(mutex_);
  const auto found = keys_.find(id);
  if (found == keys_.end()) return std::nullopt;
  return found->second;
}

std::string BundleKeys::active_id() const {
  const std::lock_guard lock(mutex_);
  return active_.sharing != Sharing::none && keys_.contains(active_.key_id) ? active_.key_id : "";
}

void BundleKeys::combine(const KeyShare& share) {
  for (const KeyShare& other : unopened_) {
    if (other.key_id != share.key_id || (other.index == share.index && share.index != 0)) continue;
    const Secret key{interpolate({{{share.index, share.value}, {other.index, other.value}}}, 0)};
    if (bundle_key_id(key) == share.key_id) keys_.emplace(share.key_id, key);
  }
}

void BundleKeys::open_earlier_keys() {
  for (;;) {
    const auto share = std::ranges::find_if(
        unopened_, [this](const KeyShare& each) { return keys_.contains(each.key_id); });
    if (share == unopened_.end()) return;
    if (const auto earlier = unseal(keys_.at(share->key_id).reveal(), share->earlier_keys)) {
      for (const Secret& key : split_keys(*earlier)) keys_.emplace(bundle_key_id(key), key);
    }
    unopened_.erase(share);
  }
}

}  // namespace predastore::crypto
