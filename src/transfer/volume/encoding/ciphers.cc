#include "volume/encoding/ciphers.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/evp.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <memory>

#include "base/text.h"
#include "digest/hash.h"

namespace predastore::volume {
namespace {

constexpr std::size_t kCipherKeyBytes = 32, kAeadNonceBytes = 12, kAeadTagBytes = 16;
constexpr std::size_t kWrapSaltBytes = 16;
constexpr std::uint64_t kDareHeaderBytes = 16, kDarePayloadBytes = 65'536;
constexpr std::uint64_t kDareOverheadBytes = kDareHeaderBytes + kAeadTagBytes;
constexpr std::uint64_t kDarePackageBytes = kDarePayloadBytes + kDareOverheadBytes;
constexpr std::uint64_t kDarePackagesPerRead = 16;
constexpr std::size_t kSystemHeaderOffset = 5;

Error undecryptable() {
  ERR_clear_error();
  return make_error(ErrorCode::Corruption, "the encrypted data is damaged");
}

// One message of an OpenSSL cipher. After a failed step, all further steps fail.
class CipherRun {
 public:
  CipherRun(const EVP_CIPHER* cipher, const crypto::Secret& key, std::string_view nonce,
            bool encrypts)
      : is_valid_(context_ != nullptr && key.reveal().size() == kCipherKeyBytes &&
                  std::ssize(nonce) == EVP_CIPHER_get_iv_length(cipher) &&
                  EVP_CipherInit_ex(context_.get(), cipher, nullptr, bytes_of(key.reveal()),
                                    bytes_of(nonce), encrypts ? 1 : 0) == 1) {}

  // Without `output`, the input is associated data.
  bool update(std::string_view input, char* output) {
    if (!is_valid_ || input.empty()) return is_valid_;
    int size = 0;
    is_valid_ = EVP_CipherUpdate(context_.get(), reinterpret_cast<unsigned char*>(output), &size,
                                 bytes_of(input), static_cast<int>(input.size())) == 1;
    return is_valid_;
  }
  bool verify(std::string tag) { return control(EVP_CTRL_AEAD_SET_TAG, tag) && finish(); }
  Result<std::string> tag() {
    std::string bytes(kAeadTagBytes, '\0');
    if (!finish() || !control(EVP_CTRL_AEAD_GET_TAG, bytes)) return undecryptable();
    return bytes;
  }

 private:
  static const unsigned char* bytes_of(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
  }
  bool control(int request, std::string& bytes) {
    return is_valid_ &&
           EVP_CIPHER_CTX_ctrl(context_.get(), request, kAeadTagBytes, bytes.data()) == 1;
  }
  bool finish() {
    unsigned char unused = 0;
    int size = 0;
    return is_valid_ && EVP_CipherFinal_ex(context_.get(), &unused, &size) == 1;
  }

  std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> context_{EVP_CIPHER_CTX_new(),
                                                                      EVP_CIPHER_CTX_free};
  bool is_valid_;
};

// MinIO chooses ChaCha20 on processors without AES instructions.
const EVP_CIPHER* aead_cipher(bool is_chacha) {
  return is_chacha ? EVP_chacha20_poly1305() : EVP_aes_256_gcm();
}

// `message` ends with its tag.
Result<std::string> open_aead(bool is_chacha, const crypto::Secret& key, std::string_view nonce,
                              std::string_view associated, std::string_view message) {
  if (message.size() < kAeadTagBytes) return undecryptable();
  std::string plain(message.size() - kAeadTagBytes, '\0');
  CipherRun run{aead_cipher(is_chacha), key, nonce, false};
  run.update(associated, nullptr);
  run.update(message.substr(0, plain.size()), plain.data());
  if (!run.verify(std::string{message.substr(plain.size())})) return undecryptable();
  return plain;
}

// OpenSSL has no HChaCha20. It equals the first and last row of a ChaCha20 block, minus the input
// that ChaCha20 adds to them. Empty after a failure.
crypto::Secret hchacha20(const crypto::Secret& key, const std::string& salt) {
  std::string block(64, '\0');
  if (!CipherRun{EVP_chacha20(), key, salt, true}.update(block, block.data())) return {};
  const crypto::Secret rows{std::move(block.erase(16, 32))};
  const std::string input = "expand 32-byte k" + salt;
  std::string derived;
  for (std::size_t at = 0; at < kCipherKeyBytes; at += 4)
    derived += to_little_endian(from_little_endian(rows.reveal().substr(at, 4)) -
                                from_little_endian(input.substr(at, 4)));
  return crypto::Secret{std::move(derived)};
}

// The text is authenticated, so it needs exactly the escapes of Go's HTML-safe JSON.
std::string context_string(std::string_view text) {
  constexpr std::string_view kShortEscaped = "\"\\\n\r\t", kShortEscapes = "\"\\nrt";
  std::string json = "\"";
  for (; !text.empty(); text.remove_prefix(1)) {
    const unsigned byte = static_cast<unsigned char>(text.front());
    if (const std::size_t at = kShortEscaped.find(text.front()); at != std::string_view::npos) {
      json += {'\\', kShortEscapes[at]};
    } else if (byte < ' ' || byte == '<' || byte == '>' || byte == '&') {
      json += fmt::format("\\u{:04x}", byte);
    } else if (text.starts_with("\xe2\x80\xa8") || text.starts_with("\xe2\x80\xa9")) {
      text.remove_prefix(2);
      json += text.front() == '\xa8' ? "\\u2028" : "\\u2029";
    } else {
      json += text.front();
    }
  }
  return json + '"';
}

std::string context_json(const KeyContext& context) {
  std::string fields;
  for (const auto& [name, value] : context)
    fields += fmt::format("{}{}:{}", fields.empty() ? "" : ",", context_string(name),
                          context_string(value));
  return fmt::format("{{{}}}", fields);
}

// package := 0x20 cipher[1] (payload_size - 1)[2] nonce[12] payload tag[16]
// The nonce's first bit marks the last package, and its last four bytes are XORed with the index.
Result<std::string> read_dare_package(const crypto::Secret& key, ByteWindow& stored,
                                      std::uint64_t index) {
  const std::uint64_t left_bytes = stored.size_bytes() - index * kDarePackageBytes;
  PREDA_TRY(const std::string bytes,
            stored.read(index * kDarePackageBytes, std::min(left_bytes, kDarePackageBytes)));
  const std::string_view package = bytes;
  const auto field = [package](std::size_t at, std::size_t width) {
    return from_little_endian(package.substr(at, width));
  };
  if (package.size() <= kDareOverheadBytes || field(0, 1) != 0x20 || field(1, 1) > 1 ||
      field(2, 2) + kDareOverheadBytes + 1 != package.size() ||
      (field(4, 1) >= 0x80) != (left_bytes == package.size()))
    return undecryptable();
  const std::string nonce =
      bytes.substr(4, 8) + to_little_endian(field(12, 4) ^ static_cast<std::uint32_t>(index));
  return open_aead(field(1, 1) == 1, key, nonce, package.substr(0, 4),
                   package.substr(kDareHeaderBytes));
}

}  // namespace

std::map<std::string, std::string> parse_text_fields(std::string_view json) {
  boost::system::error_code ignored;  // the value is null then
  const boost::json::value parsed = boost::json::parse(json, ignored);
  std::map<std::string, std::string> fields;
  if (!parsed.is_object()) return fields;
  for (const auto& field : parsed.get_object()) {
    if (!field.value().is_string()) return {};
    fields.emplace(std::string_view{field.key()}, std::string_view{field.value().get_string()});
  }
  return fields;
}

crypto::Secret derive_subkey(const crypto::Secret& key, std::string_view purpose) {
  return crypto::Secret{digest::hmac_sha256(key.reveal(), purpose)};
}

// wrapped := ciphertext[32] tag[16] salt[16] nonce[12], or in older releases the same as JSON
Result<crypto::Secret> unwrap_with_static_key(const crypto::Secret& static_key,
                                              std::string_view wrapped, const KeyContext& context) {
  constexpr std::size_t kMessageBytes = kCipherKeyBytes + kAeadTagBytes;
  if (static_key.empty())
    return make_error(ErrorCode::Unauthorized, "the server has no valid MINIO_KMS_SECRET_KEY");
  auto fields = parse_text_fields(wrapped);
  std::string bytes{fields.empty() ? wrapped : std::string_view{}};
  for (const char* const name : {"bytes", "iv", "nonce"})
    bytes += from_base64(fields[name]).value_or("");
  if (bytes.size() == kMessageBytes + kWrapSaltBytes + kAeadNonceBytes) {
    const bool is_chacha = fields["aead"].starts_with("ChaCha20");
    const std::string salt = bytes.substr(kMessageBytes, kWrapSaltBytes);
    auto key = open_aead(is_chacha,
                         is_chacha ? hchacha20(static_key, salt) : derive_subkey(static_key, salt),
                         bytes.substr(kMessageBytes + kWrapSaltBytes), context_json(context),
                         bytes.substr(0, kMessageBytes));
    if (key) return crypto::Secret{*std::move(key)};
  }
  return make_error(ErrorCode::Unauthorized, "MINIO_KMS_SECRET_KEY does not decrypt it");
}

std::optional<std::uint64_t> dare_plain_bytes(std::uint64_t stored_bytes) {
  const std::uint64_t last_bytes = stored_bytes % kDarePackageBytes;
  if (last_bytes > 0 && last_bytes <= kDareOverheadBytes) return std::nullopt;
  return stored_bytes / kDarePackageBytes * kDarePayloadBytes +
         (last_bytes > 0 ? last_bytes - kDareOverheadBytes : 0);
}

Result<Buffer> read_dare(const crypto::Secret& key, ByteWindow& stored,
                         std::uint64_t offset_bytes) {
  const std::uint64_t size_bytes = dare_plain_bytes(stored.size_bytes()).value_or(0);
  if (offset_bytes >= size_bytes) return undecryptable();
  const std::uint64_t first = offset_bytes / kDarePayloadBytes;
  const std::uint64_t count =
      std::min(size_bytes - first * kDarePayloadBytes, kDarePackagesPerRead * kDarePayloadBytes);
  std::string plain;
  plain.reserve(count);
  for (std::uint64_t index = first; plain.size() < count; ++index) {
    PREDA_TRY(const std::string payload, read_dare_package(key, stored, index));
    plain += payload;
  }
  return Buffer::take(std::move(plain)).slice(offset_bytes % kDarePayloadBytes);
}

Result<std::string> decrypt_dare(const crypto::Secret& key, std::string_view stored) {
  if (stored.size() > kDarePackagesPerRead * kDarePackageBytes) return undecryptable();
  ByteWindow window{Buffer::copy_of(stored)};
  PREDA_TRY(const Buffer plain, read_dare(key, window, 0));
  return std::string{plain.text()};
}

bool is_encrypted_system_file(std::string_view name, std::string_view stored) {
  return name.starts_with("config/") && stored.size() > kSystemHeaderOffset && stored[0] == 1 &&
         stored[kSystemHeaderOffset] == '{';
}

// file := 0x01 header_size[4] header fragment..., with the fragments of the admin API's bodies
// (minio_admin/encrypted_body.h).
Result<std::string> decrypt_system_file(const crypto::Secret& static_key, const std::string& name,
                                        std::string_view stored) {
  constexpr std::size_t kFragmentBytes = 16'384 + kAeadTagBytes;
  if (!is_encrypted_system_file(name, stored)) return undecryptable();
  const std::string_view json =
      stored.substr(kSystemHeaderOffset, from_little_endian(stored.substr(1, 4)));
  stored.remove_prefix(kSystemHeaderOffset + json.size());
  auto header = parse_text_fields(json);
  const KeyContext context{{".minio.sys", ".minio.sys/" + name}};
  PREDA_TRY(
      const crypto::Secret key,
      unwrap_with_static_key(static_key, from_base64(header["kmskey"]).value_or(""), context));
  const bool is_chacha = header["algorithm"].starts_with("ChaCha20");
  const std::string nonce = from_base64(header["nonce"]).value_or("");
  PREDA_TRY(const std::string first_tag,
            CipherRun{aead_cipher(is_chacha), key, nonce + to_little_endian(0), true}.tag());
  std::string plain;
  for (std::uint32_t number = 1; number == 1 || !stored.empty(); ++number) {
    const std::string_view fragment = stored.substr(0, kFragmentBytes);
    stored.remove_prefix(fragment.size());
    PREDA_TRY(const std::string text,
              open_aead(is_chacha, key, nonce + to_little_endian(number),
                        (stored.empty() ? '\x80' : '\0') + first_tag, fragment));
    plain += text;
  }
  return plain;
}

}  // namespace predastore::volume
