#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "crypto/secret.h"

// A bundle key encrypts the key files on the drives of one node, and each drive has a Shamir share
// of it. See docs/internals/formats/key_bundle.md.
namespace predastore::crypto {

inline constexpr const char* kBundleFile = "bundle.shares";
inline constexpr std::uint8_t kShareIndexMax = 254;

enum class Sharing : std::uint8_t {
  none = 0,    // the share is the key itself, and key files are not encrypted
  drives = 1,  // each drive has another share
  peers = 2,   // the key is derived from the cluster secret, and each node has another share
};

struct KeyShare {
  std::string key_id{};
  std::uint64_t generation = 0;
  Sharing sharing = Sharing::none;
  std::uint8_t index = 0;
  std::uint8_t index_max = 0;  // of all shares that were issued
  std::string value{};
  std::string earlier_keys{};  // encrypted with this key, for the files of a drive that was absent
  friend bool operator==(const KeyShare&, const KeyShare&) = default;
};

// The contents of kBundleFile.
struct KeyBundle {
  std::string active_id{};                 // of a key whose shares were all read back
  std::string server_path{};               // see KeyHandover
  std::vector<std::string> directories{};  // that have shares
  std::vector<KeyShare> shares{};
  friend bool operator==(const KeyBundle&, const KeyBundle&) = default;
};

std::string encode_bundle(const KeyBundle& bundle);
Result<KeyBundle> decode_bundle(std::string_view bytes);  // Corruption

std::string bundle_key_id(const Secret& key);
// Any two shares with different indexes yield the key. Index 0 is the key itself.
std::string share_of(const Secret& key, std::uint8_t index);
std::vector<Secret> split_keys(std::string_view concatenated);

// Collects shares, and combines them as soon as they suffice. Any thread.
class BundleKeys {
 public:
  void add(const Secret& key);
  void add(const KeyBundle& bundle);

  std::optional<Secret> find(const std::string& id) const;
  // The key for new files according to the newest bundle. Empty: they are not encrypted.
  std::string active_id() const;

 private:
  void combine(const KeyShare& share);
  void open_earlier_keys();

  mutable std::mutex mutex_;
  std::map<std::string, Secret> keys_;
  std::vector<KeyShare> unopened_;
  KeyShare active_;
};

}  // namespace predastore::crypto
