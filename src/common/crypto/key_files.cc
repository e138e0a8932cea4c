#include "crypto/key_files.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <memory>
#include <semaphore>
#include <set>

#include "base/text.h"
#include "crypto/sealed.h"
#include "env/text_file.h"
#include "env/thread_pool.h"

namespace predastore::crypto {
namespace {

constexpr std::string_view kEncryptedHeader =
    "predastore-encrypted 1\n"
    "A copy of this file is not a backup. Use `predastore cert decrypt FILE`.\n";
constexpr std::size_t kBundleIdDigits = 32;
constexpr const char* kHandoverName = "predastore-bundle";
constexpr std::chrono::seconds kShareReadTimeout{20};  // a disk may have to spin up

struct SuppliedSecrets {
  std::mutex mutex;
  std::vector<RecoveryKey> keys;
  std::set<std::string> drive_key_ids;
};

SuppliedSecrets& supplied_secrets() {
  static auto* const secrets = new SuppliedSecrets;  // see process_bundle_keys()
  return *secrets;
}

void load_from_server(const std::string& path) {
  // The process id may have been reused.
  std::error_code error;
  if (std::filesystem::read_symlink(path, error) !=
      fmt::format("/memfd:{} (deleted)", kHandoverName))
    return;
  if (const auto keys = load_text(path)) {
    for (const Secret& key : split_keys(*keys)) process_bundle_keys().add(key);
  }
}

KeyBundle read_bundle_file(const std::string& path) {
  const auto bytes = load_text(path);
  const auto bundle = decode_bundle(bytes ? *bytes : "");
  return bundle ? *bundle : KeyBundle{};
}

// Another node's active key is not this node's.
void add_peer_shares(const std::string& path) {
  process_bundle_keys().add(KeyBundle{.shares = read_bundle_file(path).shares});
}

// Two volumes that are mounted side by side replace the cluster secret.
void search_adjacent_volumes(const std::string& id, const std::filesystem::path& directory) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry{directory.parent_path(), error}, end;
       !error && entry != end && !process_bundle_keys().find(id); entry.increment(error)) {
    const std::filesystem::path file = entry->path() / kBundleFile;
    std::error_code ignored;
    if (std::filesystem::is_regular_file(file, ignored)) add_peer_shares(file);
  }
}

void search_bundle_key(const std::string& id, const std::string& directory) {
  const auto is_found = [&id] { return process_bundle_keys().find(id).has_value(); };
  if (is_found()) return;
  KeyBundle bundle = load_bundle(directory);
  if (const DriveKeyFile file = load_drive_key(directory); !file.key_id.empty()) {
    bundle.server_path = file.server_path;
    bundle.directories.push_back(file.home);
  }
  if (!is_found()) load_from_server(bundle.server_path);
  if (is_found() || bundle.directories.empty()) return;
  // Each drive has a thread, because it may hang.
  ThreadPool pool{bundle.directories.size() + 1};
  const auto loaded = std::make_shared<std::counting_semaphore<>>(0);
  for (const std::string& other : bundle.directories) {
    pool.run([loaded, other] {
      load_bundle(other);
      loaded->release();
    });
  }
  std::size_t pending = bundle.directories.size();
  if (std::ranges::count(bundle.shares, Sharing::peers, &KeyShare::sharing) > 0) {
    ++pending;
    pool.run([loaded, id, directory] {
      search_adjacent_volumes(id, directory);
      loaded->release();
    });
  }
  while (pending > 0 &&
         loaded->try_acquire_for(is_found() ? std::chrono::seconds{1} : kShareReadTimeout))
    --pending;
  if (pending > 0) pool.give_up();
}

Result<Secret> require_bundle_key(const std::string& id) {
  if (auto key = process_bundle_keys().find(id)) return *std::move(key);
  return make_error(
      ErrorCode::Unauthorized,
      "the file is encrypted. Set PREDASTORE_RECOVERY_SECRET, or with a peer list, set "
      "PREDASTORE_CLUSTER_SECRET. If the cluster has neither, mount a second drive of the node. A "
      "copy is readable only in the node's directory");
}

}  // namespace

BundleKeys& process_bundle_keys() {
  static auto* const keys = new BundleKeys;  // the thread of a hung drive may outlive main()
  return *keys;
}

void add_recovery_key(const RecoveryKey& key) {
  SuppliedSecrets& secrets = supplied_secrets();
  const std::lock_guard lock(secrets.mutex);
  if (std::ranges::count(secrets.keys, key.public_key(), &RecoveryKey::public_key) == 0)
    secrets.keys.push_back(key);
}

std::vector<RecoveryKey> process_recovery_keys() {
  const std::lock_guard lock(supplied_secrets().mutex);
  return supplied_secrets().keys;
}

DriveKeyFile load_drive_key(const std::string& directory) {
  const auto text = load_text(directory + "/" + kDriveKeyFile);
  DriveKeyFile file = decode_drive_key(text ? *text : "");
  for (const Secret& key : open_drive_key(file, process_recovery_keys()))
    process_bundle_keys().add(key);
  const std::lock_guard lock(supplied_secrets().mutex);
  supplied_secrets().drive_key_ids.insert(file.all_ids.begin(), file.all_ids.end());
  return file;
}

Secret process_drive_keys() {
  const std::lock_guard lock(supplied_secrets().mutex);
  std::string keys;
  for (const std::string& id : supplied_secrets().drive_key_ids) {
    if (const auto key = process_bundle_keys().find(id)) keys += key->reveal();
  }
  return Secret{std::move(keys)};
}

bool needs_recovery_secret(const std::string& directory) {
  const std::string id = load_drive_key(directory).key_id;
  return !id.empty() && !process_bundle_keys().find(id);
}

std::string drive_key_for_home(const std::string& saved_directory) {
  DriveKeyFile file = load_drive_key(saved_directory);
  if (!process_bundle_keys().find(file.key_id)) return {};
  std::string keys;
  for (const std::string& id : file.all_ids) {
    if (const auto key = process_bundle_keys().find(id)) keys += key->reveal();
  }
  file.plain = to_base64(as_bytes(Secret{std::move(keys)}.reveal()));
  return encode_drive_key(file);
}

Result<std::string> load_key_file(const std::string& path) {
  PREDA_TRY(std::string stored, load_text(path));
  if (stored.find('\0') != std::string::npos) {  // the server has just replaced and wiped it
    PREDA_TRY(stored, load_text(path));
  }
  const std::string id = key_id_of_file(stored);
  if (id.empty()) return stored;
  std::error_code error;
  search_bundle_key(id, std::filesystem::canonical(path, error).parent_path());
  Result<std::string> text = decrypt_key_file(stored);
  if (!text) text.error().detail = fmt::format("cannot read {}: {}", path, text.error().detail);
  return text;
}

KeyBundle load_bundle(const std::string& directory) {
  load_drive_key(directory);
  // An operator who has lost the cluster secret supplies the shares of another peer.
  add_peer_shares(directory + "/peer.shares");
  KeyBundle bundle = read_bundle_file(directory + "/" + kBundleFile);
  process_bundle_keys().add(bundle);
  return bundle;
}

std::string key_id_of_file(std::string_view stored) {
  if (!stored.starts_with(kEncryptedHeader)) return {};
  return std::string{stored.substr(kEncryptedHeader.size(), kBundleIdDigits)};
}

Result<std::string> encrypt_key_file(std::string_view text, const std::string& key_id) {
  if (key_id.empty()) return std::string{text};
  PREDA_TRY(const Secret key, require_bundle_key(key_id));
  PREDA_TRY(const std::string sealed, seal(key.reveal(), text));
  return fmt::format("{}{}{}\n", kEncryptedHeader, key_id, to_base64(as_bytes(sealed)));
}

Result<std::string> decrypt_key_file(std::string_view stored) {
  const std::string id = key_id_of_file(stored);
  if (id.empty()) return std::string{stored};
  PREDA_TRY(const Secret key, require_bundle_key(id));
  stored.remove_prefix(kEncryptedHeader.size() + id.size());
  if (stored.ends_with('\n')) stored.remove_suffix(1);
  Result<std::string> text = unseal(key.reveal(), from_base64(stored).value_or(""));
  if (!text) return make_error(ErrorCode::Corruption, "the encrypted file is damaged");
  return text;
}

KeyHandover::KeyHandover() : file_(::memfd_create(kHandoverName, MFD_CLOEXEC)) {}

// After a failure, commands combine the shares themselves.
void KeyHandover::add(const Secret& key) {
  [[maybe_unused]] const auto count =
      ::write(file_.get(), key.reveal().data(), key.reveal().size());
}

std::string KeyHandover::path() const {
  return fmt::format("/proc/{}/fd/{}", ::getpid(), file_.get());
}

}  // namespace predastore::crypto
