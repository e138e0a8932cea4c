#include "volume/encoding/decoding.h"

#include <fmt/format.h>

#include <mutex>
#include <utility>

#include "base/parse.h"
#include "base/text.h"
#include "volume/encoding/ciphers.h"
#include "volume/encoding/s2.h"
#include "volume/key_walk.h"
#include "volume/xl/xl_meta.h"

namespace predastore::volume {
namespace {

constexpr std::uint64_t kDecodedPartMaxBytes = std::uint64_t{5} << 40;
constexpr std::size_t kEtagDigits = 32, kSealedEtagDigits = 96;

Error undecodable(std::string_view reason) {
  return make_error(ErrorCode::Unsupported,
                    fmt::format("the version {}. {}", reason, kUseOnlineImport));
}

std::string attribute_of(const Version& version, const std::string& name) {
  const auto found = version.encoding.attributes.find(name);
  return found == version.encoding.attributes.end() ? std::string{} : found->second;
}
std::string sse_attribute(const Version& version, const std::string& name) {
  return attribute_of(version, "server-side-encryption-" + name);
}
bool uses_sse_kms(const Version& version) {
  return !sse_attribute(version, "kms-sealed-key").empty();
}

// The static key wraps a data key, from which the key that seals the object's key is derived.
// Both steps are bound to the object's name.
Result<crypto::Secret> unseal_object_key(const Version& stored, const std::string& bucket,
                                         const std::string& key, const crypto::Secret& static_key) {
  const auto bytes_of = [&stored](const char* name) {
    return from_base64(sse_attribute(stored, name)).value_or("");
  };
  const bool is_kms = uses_sse_kms(stored);
  const std::string sealed = bytes_of(is_kms ? "kms-sealed-key" : "s3-sealed-key");
  const std::string algorithm = sse_attribute(stored, "seal-algorithm");
  if (sealed.empty() && !bytes_of("sealed-key").empty())
    return make_error(
        ErrorCode::Unsupported,
        "the version is encrypted with SSE-C. Copy it with a client that has its key");
  if (sealed.empty() || algorithm != "DAREv2-HMAC-SHA256")
    return undecodable("is encrypted in an unknown format");
  const std::string path = fmt::format("{}/{}", bucket, strip(key, "/"));
  KeyContext context = parse_text_fields(is_kms ? bytes_of("context") : "");
  context.emplace(bucket, path);
  const auto data_key = unwrap_with_static_key(static_key, bytes_of("s3-kms-sealed-key"), context);
  if (!data_key)
    return make_error(ErrorCode::Unauthorized,
                      fmt::format("the version is encrypted, and {}. Set MinIO's key, or import "
                                  "from a running MinIO with `predastore import start URL`",
                                  data_key.error().detail));
  const std::string purpose = bytes_of("iv") + (is_kms ? "SSE-KMS" : "SSE-S3") + algorithm + path;
  PREDA_TRY(std::string object_key, decrypt_dare(derive_subkey(*data_key, purpose), sealed));
  return crypto::Secret{std::move(object_key)};
}

Result<void> decrypt_metadata(Version& version, const crypto::Secret& key) {
  const std::string header = "x-amz-server-side-encryption";
  const bool has_sealed_etag = is_lower_hex(version.etag, kSealedEtagDigits);
  version.headers[header] = uses_sse_kms(version) ? "aws:kms" : "AES256";
  if (uses_sse_kms(version)) {
    version.headers[header + "-aws-kms-key-id"] = sse_attribute(version, "s3-kms-key-id");
    if (const std::string context = sse_attribute(version, "context"); !context.empty())
      version.headers[header + "-context"] = context;
    if (has_sealed_etag) version.etag.erase(0, kSealedEtagDigits - kEtagDigits);
  } else if (has_sealed_etag) {
    PREDA_TRY(const std::string md5,
              decrypt_dare(derive_subkey(key, "SSE-etag"), from_hex(version.etag).value_or("")));
    version.etag = to_hex(as_bytes(md5));
  }
  // A checksum that this key does not decrypt stays unknown, which the import reports.
  if (const auto checksum =
          decrypt_dare(derive_subkey(key, "object-checksum"), attribute_of(version, "crc"))) {
    version.headers.erase(kUnknownChecksumHeader);
    set_checksum(version, *checksum);
  }
  return {};
}

Result<void> decode_sizes(Version& version) {
  const Encoding& encoding = version.encoding;
  const auto total_bytes = parse_integer<std::uint64_t>(attribute_of(version, "actual-size"));
  version.size_bytes = 0;
  for (std::size_t i = 0; i < version.parts.size(); ++i) {
    std::uint64_t& size_bytes = version.parts[i].size_bytes;
    if (!encoding.is_compressed)
      size_bytes = dare_plain_bytes(size_bytes).value_or(UINT64_MAX);
    else if (version.parts.size() == 1 && total_bytes)
      size_bytes = *total_bytes;
    else
      size_bytes = i < encoding.part_bytes.size() ? encoding.part_bytes[i] : UINT64_MAX;
    if (size_bytes > kDecodedPartMaxBytes) return undecodable("has a part of unknown size");
    version.size_bytes += size_bytes;
  }
  if (encoding.is_compressed && total_bytes && *total_bytes != version.size_bytes)
    return undecodable("has parts that do not add up to its size");
  return {};
}

// Each part is compressed and then encrypted on its own.
class DecodedContent final : public Content {
 public:
  DecodedContent(const Version& decoded, crypto::Secret key)
      : stored_(decoded.stored), parts_(decoded.parts), key_(std::move(key)) {}

  Result<void> check() const override {
    PREDA_CHECK(stored_->content->check());
    // No read would notice data in a part that is recorded as empty.
    std::uint64_t first_byte = 0;
    for (std::size_t i = 0; i < parts_.size(); ++i) {
      if (parts_[i].size_bytes == 0 && open_part(i, first_byte, kDecodedPartMaxBytes)(0))
        return undecodable("has a part of unknown size");
      first_byte += stored_->parts[i].size_bytes;
    }
    return {};
  }

  Result<Buffer> read(std::uint64_t offset_bytes) const override {
    std::size_t index = 0;
    std::uint64_t first_byte = 0;
    for (; index < parts_.size() && offset_bytes >= parts_[index].size_bytes; ++index) {
      offset_bytes -= parts_[index].size_bytes;
      first_byte += stored_->parts[index].size_bytes;
    }
    if (index == parts_.size())
      return make_error(ErrorCode::InvalidArgument, "the range exceeds the version");
    BlockReader reader = take_reader(index);
    if (!reader) reader = open_part(index, first_byte, parts_[index].size_bytes);
    PREDA_TRY(Buffer block, reader(offset_bytes));
    if (offset_bytes + block.size() < parts_[index].size_bytes) {
      const std::scoped_lock lock{mutex_};
      if (readers_.size() == kReadersMax) readers_.erase(readers_.begin());
      readers_[index] = std::move(reader);
    }
    return block;
  }

 private:
  static constexpr std::size_t kReadersMax = 8;

  BlockReader take_reader(std::size_t index) const {
    const std::scoped_lock lock{mutex_};
    const auto found = readers_.extract(index);
    return found ? std::move(found.mapped()) : BlockReader{};
  }

  BlockReader open_part(std::size_t index, std::uint64_t first_byte,
                        std::uint64_t decoded_bytes) const {
    std::uint64_t size_bytes = stored_->parts[index].size_bytes;
    BlockReader reader = [content = stored_->content, first_byte](std::uint64_t offset) {
      return content->read(first_byte + offset);
    };
    if (stored_->encoding.is_encrypted) {
      const crypto::Secret key = stored_->encoding.attributes.contains("encrypted-multipart")
                                     ? derive_subkey(key_, to_little_endian(parts_[index].number))
                                     : key_;
      reader = [key, window = ByteWindow{reader, size_bytes}](std::uint64_t offset) mutable {
        return read_dare(key, window, offset);
      };
      size_bytes = dare_plain_bytes(size_bytes).value_or(0);
    }
    if (!stored_->encoding.is_compressed) return reader;
    return std::bind_front(&S2Stream::read,
                           S2Stream{ByteWindow{reader, size_bytes}, decoded_bytes});
  }

  std::shared_ptr<const Version> stored_;
  std::vector<Part> parts_;
  crypto::Secret key_;
  mutable std::mutex mutex_;
  mutable std::map<std::size_t, BlockReader> readers_;  // of the parts that are being read
};

Result<Version> decode_encoded(const Version& stored, const std::string& bucket,
                               const std::string& key, const crypto::Secret& static_key) {
  if (stored.encoding.is_compressed &&
      attribute_of(stored, "compression") != "klauspost/compress/s2")
    return undecodable("is compressed in an unknown format");
  Version version = stored;
  version.stored = std::make_shared<const Version>(stored);
  crypto::Secret object_key;
  if (stored.encoding.is_encrypted) {
    PREDA_TRY(object_key, unseal_object_key(stored, bucket, key, static_key));
    PREDA_CHECK(decrypt_metadata(version, object_key));
  }
  PREDA_CHECK(decode_sizes(version));
  version.encoding = {};
  version.content = std::make_shared<DecodedContent>(version, std::move(object_key));
  return version;
}

// Counts the results of decrypting with the volume's static key.
struct KeyTrial {
  bool has_matched = false;
  std::string first_mismatch{};

  void add(const std::string& path, const auto& outcome) {
    has_matched = has_matched || outcome.has_value();
    if (!outcome && outcome.error().code == ErrorCode::Unauthorized && first_mismatch.empty())
      first_mismatch = path;
  }

  void add_key(const Volume& volume, const std::string& bucket, const Key& key) {
    const std::string path = bucket + "/" + key.name;
    if (bucket == kSystemBucket) {
      const auto file = volume.load_stored_file(key.name);
      if (file && *file) add(path, decrypt_system_file(volume.static_key(), key.name, **file));
    }
    for (const Version& version : key.versions) {
      if (version.as_stored().encoding.is_encrypted)
        add(path, unseal_object_key(version.as_stored(), bucket, key.name, volume.static_key()));
    }
  }
};

}  // namespace

Version decode_version(Version stored, const std::string& bucket, const std::string& key,
                       const crypto::Secret& static_key) {
  if (stored.content == nullptr ||
      (!stored.encoding.is_compressed && !stored.encoding.is_encrypted))
    return stored;
  Result<Version> decoded = decode_encoded(stored, bucket, key, static_key);
  if (decoded) return *std::move(decoded);
  stored.obstacle = decoded.error().detail;
  stored.content = nullptr;
  return stored;
}

Result<void> check_static_key(const VolumePtr& volume) {
  if (volume->static_key().empty() || !volume->is_minio()) return {};
  PREDA_TRY(Overview overview, volume->load_overview());
  overview.buckets.insert(overview.buckets.begin(), kSystemBucket);
  KeyTrial trial;
  for (const std::string& bucket : overview.buckets) {
    KeyWalk walk{volume, bucket, {.prefix = bucket == kSystemBucket ? "config/" : ""}};
    // The plan reports a bucket that cannot be listed.
    for (auto key = walk.next(); key && *key; key = walk.next()) {
      trial.add_key(*volume, bucket, **key);
      if (trial.has_matched) return {};
    }
  }
  if (trial.first_mismatch.empty()) return {};
  return make_error(ErrorCode::Unauthorized,
                    fmt::format("MINIO_KMS_SECRET_KEY decrypts none of the encrypted files, such "
                                "as {:?}. Set it to the value that MinIO used",
                                trial.first_mismatch));
}

}  // namespace predastore::volume
