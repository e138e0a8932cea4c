#include "cli/kms/keyring_commands.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <iostream>
#include <system_error>

#include "admin/api/kms.h"
#include "base/text.h"
#include "cli/commands.h"
#include "env/config_files.h"
#include "kms/key_service.h"
#include "kms/keyring_file.h"

namespace predastore::cli {
namespace {

Error last_system_error() {
  return make_error(ErrorCode::Io, std::generic_category().message(errno));
}

// Never replaces a file: an older export may hold the only copy of a retired key.
Result<void> store_keyring(const std::string& file, const crypto::Secret& text) {
  if (file == "-") {
    if (::isatty(STDOUT_FILENO) != 0)
      return make_error(ErrorCode::InvalidArgument, "standard output is a terminal; redirect it");
    return write_and_sync(STDOUT_FILENO, text.reveal());
  }
  Result<void> stored = host_files().create(file, text.reveal(), kPrivateFile);
  if (!stored && stored.error().code == ErrorCode::AlreadyExists)
    return make_error(ErrorCode::AlreadyExists,
                      "the file exists, and may hold keys that backups need. Choose another name");
  return stored;
}

int fail_to_store(const std::string& file, const Error& error) {
  return fail(kExitFailed, fmt::format("cannot write the keyring to {}: {}", file, error.detail));
}

Result<crypto::Secret> load_keyring_text(const std::string& file) {
  std::ifstream opened;
  if (file != "-") opened.open(file, std::ios::binary);
  std::istream& stream = file == "-" ? std::cin : opened;
  if (!stream) return last_system_error();
  std::string bytes(kms::kKeyringMaxBytes + 1, '\0');
  stream.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  if (stream.bad()) return last_system_error();
  bytes.resize(static_cast<std::size_t>(stream.gcount()));
  crypto::Secret text{std::move(bytes)};
  if (text.reveal().size() > kms::kKeyringMaxBytes)
    return make_error(ErrorCode::InvalidArgument, "a keyring has at most 1 MiB");
  // A mistaken file, such as a private key, is not sent anywhere.
  PREDA_CHECK(kms::decode_keyring(text.reveal()));
  return text;
}

}  // namespace

// The export counts only once the file is durable and complete.
int export_keyring(const ClusterChoice& cluster, const std::string& file) {
  const auto reply = call_cluster(cluster, api::kExportKeyring);
  if (reply.exit_code != kExitOk) return reply.exit_code;
  const crypto::Secret text{from_base64(reply.body.keyring).value_or("")};
  const auto keyring = kms::decode_keyring(text.reveal());
  if (!keyring)
    return fail(kExitFailed, "the cluster returned an invalid keyring: " + keyring.error().detail);
  if (const auto stored = store_keyring(file, text); !stored)
    return fail_to_store(file, stored.error());
  if (!reply.body.missing_sealing_keys.empty())
    return fail(
        kExitFailed,
        fmt::format("the export was written, but is incomplete: no reachable node has the sealing "
                    "key {}, which decrypts access keys and other secrets. Keep all earlier "
                    "exports. Start all nodes or run `predastore kms import FILE`, and export "
                    "again. If the key is lost, see `predastore kms reseal --help`",
                    fmt::join(reply.body.missing_sealing_keys, ", ")));
  const api::ConfirmExport confirmation{reply.body.key_ids};
  const int exit_code = call_cluster(cluster, api::kConfirmExport, {}, confirmation).exit_code;
  if (exit_code != kExitOk)
    return fail(exit_code,
                "the keyring was written, but `status` will warn until an export is "
                "recorded. Repeat the command with another file");
  if (cluster.is_json() && file != "-") {
    fmt::print("{}\n", encode_json(confirmation));
    return kExitOk;
  }
  fmt::print(
      file == "-" ? stderr : stdout,
      "exported {} key versions\nThe export can decrypt the cluster's secrets, and all objects "
      "whose keys are not in Vault. Store it away from the nodes and from the metadata backups.\n",
      keyring->entries.size());
  return kExitOk;
}

int import_keyring(const ClusterChoice& cluster, const std::string& file) {
  const auto text = load_keyring_text(file);
  if (!text)
    return fail(kExitFailed, fmt::format("cannot import {}: {}", file, text.error().detail));
  const api::ImportKeyring request{to_base64(as_bytes(text->reveal()))};
  return call_cluster(cluster, api::kImportKeyring, {}, request)
      .print(cluster, [](const api::KeyringImport& imported) {
        fmt::print("imported {} key versions; {} were already present, {} are retired\n",
                   imported.added, imported.present, imported.retired);
      });
}

int generate_keyring(const std::string& file) {
  PREDA_TRY_EXIT(kExitFailed, const auto entry, kms::generate_keyring_entry(kms::kDefaultKeyName));
  const auto stored = store_keyring(file, kms::encode_keyring({.entries = {entry}}));
  if (!stored) return fail_to_store(file, stored.error());
  fmt::print(
      file == "-" ? stderr : stdout,
      "generated master key {} with id {}\nKeep a copy: objects cannot be read without it.\n",
      entry.name, entry.id);
  return kExitOk;
}

}  // namespace predastore::cli
