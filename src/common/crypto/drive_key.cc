#include "crypto/drive_key.h"

#include <fmt/format.h>

#include "base/json/codec.h"
#include "base/text.h"
#include "crypto/key_bundle.h"
#include "digest/crc.h"

namespace predastore::crypto {
namespace {

constexpr std::string_view kDriveKeyFormat = "predastore-drive-key 1";

}  // namespace

std::string with_checksum(std::string_view format, const std::string& body) {
  return fmt::format("{} {:08x}\n{}", format, digest::crc32(as_bytes(body)), body);
}

Result<std::string> checked_body(std::string_view format, std::string_view text) {
  std::string body{text.substr(text.find('\n') + 1)};
  if (with_checksum(format, body) == text) return body;
  return make_error(ErrorCode::Corruption, "the file is damaged, or has an unknown format");
}

std::string encode_drive_key(const DriveKeyFile& file) {
  return with_checksum(kDriveKeyFormat, encode_json(file));
}

DriveKeyFile decode_drive_key(std::string_view text) {
  const Result<std::string> body = checked_body(kDriveKeyFormat, text);
  DriveKeyFile file;
  if (!body || !decode_json(*body, file)) return {};
  return file;
}

std::vector<Secret> open_drive_key(const DriveKeyFile& file,
                                   const std::vector<RecoveryKey>& secrets) {
  std::vector<Secret> keys = split_keys(Secret{from_base64(file.plain).value_or("")}.reveal());
  std::vector<std::string> all = file.wrapped;
  all.insert(all.end(), file.locked.begin(), file.locked.end());
  for (const RecoveryKey& secret : secrets) {
    for (const std::string& wrapped : all) {
      const Result<Secret> opened = secret.unwrap(wrapped, kDriveKeyContext);
      if (!opened) continue;
      for (Secret& key : split_keys(opened->reveal())) keys.push_back(std::move(key));
    }
  }
  return keys;
}

}  // namespace predastore::crypto
