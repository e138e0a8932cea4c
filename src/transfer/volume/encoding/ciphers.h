#pragma once

#include <map>
#include <optional>

#include "crypto/secret.h"
#include "volume/encoding/byte_window.h"

// Decrypts what MinIO stores with a static key: docs/internals/formats/minio.md.
namespace predastore::volume {

using KeyContext = std::map<std::string, std::string>;

// Unauthorized if the static key is empty, or did not wrap this key with this context.
Result<crypto::Secret> unwrap_with_static_key(const crypto::Secret& static_key,
                                              std::string_view wrapped, const KeyContext& context);
crypto::Secret derive_subkey(const crypto::Secret& key, std::string_view purpose);

// None if no DARE 2.0 stream has this size.
std::optional<std::uint64_t> dare_plain_bytes(std::uint64_t stored_bytes);
// Up to 1 MiB, from an offset within the plaintext.
Result<Buffer> read_dare(const crypto::Secret& key, ByteWindow& stored, std::uint64_t offset_bytes);
// A complete stream of at most 1 MiB.
Result<std::string> decrypt_dare(const crypto::Secret& key, std::string_view stored);

// `name` is relative to .minio.sys.
bool is_encrypted_system_file(std::string_view name, std::string_view stored);
Result<std::string> decrypt_system_file(const crypto::Secret& static_key, const std::string& name,
                                        std::string_view stored);

// The fields of a JSON object of strings. Empty for any other text.
std::map<std::string, std::string> parse_text_fields(std::string_view json);

}  // namespace predastore::volume
