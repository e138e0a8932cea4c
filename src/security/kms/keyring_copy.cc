#include "kms/keyring_copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "base/text.h"
#include "crypto/key_files.h"
#include "env/config_files.h"

namespace predastore::kms {

Task<void> KeyringCopy::load() {
  co_await read();
  std::erase_if(state_->durable_ids,
                [this](const std::string& id) { return stored_.find(id) == nullptr; });
  const auto is_known = [this](const KeyringEntry& entry) { return is_durable(entry.id); };
  if (state_->has_failed || std::ranges::all_of(stored_.entries, is_known)) co_return;
  Result<void> synced;
  if (location_.role == KeyringLocation::Role::writable) synced = co_await sync();
  record_sync(synced);
}

Task<void> KeyringCopy::read() {
  const std::string& path = location_.path;
  Result<Buffer> text = co_await read_file(*location_.files, path, kKeyringMaxBytes);
  // A node that shares the file may just have replaced and wiped it.
  if (text && text->text().find('\0') != std::string_view::npos)
    text = co_await read_file(*location_.files, path, kKeyringMaxBytes);
  if (!text) {
    if (text.error().code != ErrorCode::NotFound)
      problem_ = fmt::format("failed to read the keyring {}: {}", path, text.error().detail);
    co_return;
  }
  if (text->empty()) co_return;
  stored_key_id_ = crypto::key_id_of_file(text->text());
  Result<std::string> decrypted = crypto::decrypt_key_file(text->text());
  if (!decrypted) {
    problem_ =
        fmt::format("failed to read the keyring {}: {}. If it cannot be recovered, move it away",
                    path, decrypted.error().detail);
    co_return;
  }
  const crypto::Secret plain{*std::move(decrypted)};
  Result<Keyring> keyring = decode_keyring(plain.reveal());
  if (!keyring) {
    problem_ = fmt::format("the keyring {} is damaged ({}). Repair it, or move it away", path,
                           keyring.error().detail);
  } else if (keyring->cluster && *keyring->cluster != cluster_) {
    problem_ = fmt::format("the keyring {} belongs to another cluster ({}). Move it away", path,
                           to_hex(keyring->cluster->span()));
  } else {
    stored_ = *std::move(keyring);
  }
}

Task<Result<void>> KeyringCopy::sync() {
  const FileMode read_only;
  PREDA_CO_TRY(const std::shared_ptr<File> file,
               co_await location_.files->open(location_.path, read_only));
  PREDA_CO_CHECK(co_await file->sync());
  co_return co_await location_.files->sync_directory(directory());
}

void KeyringCopy::record_sync(const Result<void>& synced) {
  state_->has_failed = !synced;
  if (!synced) {
    problem_ =
        fmt::format("failed to write the keyring {}: {}", location_.path, synced.error().detail);
    return;
  }
  state_->durable_ids.clear();
  for (const KeyringEntry& entry : stored_.entries) state_->durable_ids.insert(entry.id);
}

bool KeyringCopy::is_active() const {
  return location_.role == KeyringLocation::Role::writable ||
         location_.role == KeyringLocation::Role::read_only;
}

std::string KeyringCopy::directory() const {
  const std::string parent = std::filesystem::path{location_.path}.parent_path().string();
  return parent.empty() ? "." : parent;
}

Task<void> KeyringCopy::update(Keyring keys, std::set<std::string> retired, NodeId writer) {
  if (!problem_.empty() || location_.role == KeyringLocation::Role::read_only ||
      location_.role == KeyringLocation::Role::source)
    co_return;
  if (location_.convert && !stored_.entries.empty() && stored_key_id_ != location_.bundle_key_id) {
    const Result<void> converted = co_await location_.convert();
    if (!converted) {
      record_sync(converted);
      co_return;
    }
    co_await read();
    if (!problem_.empty()) co_return;
  }
  Keyring next{cluster_, stored_.entries};
  bool is_changed = std::erase_if(next.entries, [&retired](const KeyringEntry& entry) {
                      return retired.contains(entry.id);
                    }) > 0;
  if (location_.role == KeyringLocation::Role::writable) {
    for (const KeyringEntry& entry : keys.entries) is_changed |= next.add(entry);
  }
  if (!is_changed && (!state_->has_failed || next.entries.empty())) co_return;
  Result<void> written = make_error(ErrorCode::NoSpace, "too many keys");
  if (next.entries.size() <= kKeyringKeysMax)
    written = co_await write(encode_keyring(next), writer);
  if (written) {
    stored_ = std::move(next);
    stored_key_id_ = location_.bundle_key_id;
  }
  record_sync(written);
}

Task<Result<void>> KeyringCopy::write(crypto::Secret text, NodeId writer) {
  FileSystem& files = *location_.files;
  if (!location_.anchor.empty()) {
    PREDA_CO_CHECK(co_await files.open(location_.anchor, FileMode{}));
    PREDA_CO_CHECK(co_await files.create_directories(directory()));
  }
  PREDA_CO_TRY(std::string encrypted,
               crypto::encrypt_key_file(text.reveal(), location_.bundle_key_id));
  const auto owner = std::make_shared<const crypto::Secret>(std::move(encrypted));
  Buffer bytes{owner, as_bytes(owner->reveal())};
  auto replace = replace_private_file(files, location_.path, std::move(bytes), writer.value());
  if (!location_.wipe_after || is_encrypted()) co_return co_await std::move(replace);
  co_return co_await location_.wipe_after(std::move(replace));
}

}  // namespace predastore::kms
