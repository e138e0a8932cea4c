#include "kms/keyring_copy.h"

#include <fmt/format.h>

#include <filesystem>

#include "base/text.h"

namespace predastore::kms {

Task<void> KeyringCopy::load() {
  const std::string& path = location_.path;
  const Result<Buffer> text = co_await read_file(*location_.files, path, kKeyringMaxBytes);
  if (!text) {
    if (text.error().code != ErrorCode::NotFound)
      problem_ = fmt::format("failed to read the keyring {}: {}", path, text.error().detail);
    co_return;
  }
  if (text->empty()) co_return;
  Result<Keyring> keyring = decode_keyring(text->text());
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

Task<void> KeyringCopy::update(Keyring keys, std::set<std::string> retired, NodeId writer) {
  if (!problem_.empty() || location_.role == KeyringLocation::Role::read_only) co_return;
  Keyring next{cluster_, stored_.entries};
  bool is_changed = std::erase_if(next.entries, [&retired](const KeyringEntry& entry) {
                      return retired.contains(entry.id);
                    }) > 0;
  if (location_.role == KeyringLocation::Role::writable) {
    for (const KeyringEntry& entry : keys.entries) is_changed |= next.add(entry);
  }
  if (!is_changed) co_return;
  Result<void> written = make_error(ErrorCode::NoSpace, "too many keys");
  if (next.entries.size() <= kKeyringKeysMax)
    written = co_await write(encode_keyring(next), writer);
  if (written) {
    stored_ = std::move(next);
  } else {
    problem_ =
        fmt::format("failed to write the keyring {}: {}", location_.path, written.error().detail);
  }
}

// Order of writes: the temporary file is synced and renamed, then the directory is synced. It is
// always a new file, so it has mode 0600.
Task<Result<void>> KeyringCopy::write(crypto::Secret text, NodeId writer) {
  FileSystem& files = *location_.files;
  std::string directory = std::filesystem::path{location_.path}.parent_path().string();
  if (directory.empty()) directory = ".";
  if (!location_.anchor.empty()) {
    PREDA_CO_CHECK(co_await files.open(location_.anchor, FileMode{}));
    PREDA_CO_CHECK(co_await files.create_directories(directory));
  }
  const std::string temporary = fmt::format("{}.{:016x}.new", location_.path, writer.value());
  (void)co_await files.remove(temporary);
  const FileMode mode{.write = true, .create = true, .exclusive = true};
  PREDA_CO_TRY(const std::shared_ptr<File> file, co_await files.open(temporary, mode));
  const auto owner = std::make_shared<const crypto::Secret>(std::move(text));
  BufferChain bytes{Buffer{owner, as_bytes(owner->reveal())}};
  Result<void> written = co_await file->write(0, std::move(bytes));
  if (written) written = co_await file->sync();
  if (written) written = co_await files.rename(temporary, location_.path);
  if (!written) {
    (void)co_await files.remove(temporary);
    co_return written;
  }
  co_return co_await files.sync_directory(directory);
}

}  // namespace predastore::kms
