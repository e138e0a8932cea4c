#include "volume/file_volume.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/json/codec.h"

namespace predastore::volume {

struct FsPart {
  std::uint32_t number = 0;
  std::uint64_t size = 0;
};
BOOST_DESCRIBE_STRUCT(FsPart, (), (number, size))

struct FsMetadata {
  JsonMap<std::string> meta{};
  std::vector<FsPart> parts{};
};
BOOST_DESCRIBE_STRUCT(FsMetadata, (), (meta, parts))

namespace {

constexpr std::uint64_t kFileBlockBytes = 1U << 20;
constexpr const char* kEmptyEtag = "d41d8cd98f00b204e9800998ecf8427e";

// The types that browsers depend on.
constexpr auto kTypesBySuffix = std::to_array<std::pair<std::string_view, const char*>>({
    {".css", "text/css"},
    {".gif", "image/gif"},
    {".html", "text/html"},
    {".jpeg", "image/jpeg"},
    {".jpg", "image/jpeg"},
    {".js", "text/javascript"},
    {".json", "application/json"},
    {".mp3", "audio/mpeg"},
    {".mp4", "video/mp4"},
    {".pdf", "application/pdf"},
    {".png", "image/png"},
    {".svg", "image/svg+xml"},
    {".txt", "text/plain"},
    {".wasm", "application/wasm"},
    {".webp", "image/webp"},
    {".xml", "application/xml"},
});

class FileContent final : public Content {
 public:
  explicit FileContent(ReadOnlyFile file) : file_(std::move(file)) {}

  Result<void> check() const override { return {}; }
  Result<Buffer> read(std::uint64_t offset_bytes) const override {
    MutableBuffer block{std::min(kFileBlockBytes, file_.size_bytes - offset_bytes)};
    const Result<void> loaded = file_.read_into(offset_bytes, block.bytes());
    if (file_.has_changed()) return make_error(ErrorCode::Conflict, "the file is being written");
    PREDA_CHECK(loaded);
    return std::move(block).freeze();
  }

 private:
  ReadOnlyFile file_;
};

class FileVolume final : public Volume {
 public:
  FileVolume(ReadOnlyTree tree, std::string deployment)
      : tree_(std::move(tree)), deployment_(std::move(deployment)) {}

  const std::string& deployment() const override { return deployment_; }
  bool has_plain_files() const override { return true; }

  Result<Overview> load_overview() const override {
    Overview overview;
    std::uint64_t others = 0;
    std::string example;
    const auto collect = [&](std::string_view name, EntryKind kind) {
      if (!is_minio() && name.starts_with('.') && overview.notes.empty())
        overview.notes.push_back(
            fmt::format("names directly in {} that start with a dot are not imported, such as {:?}",
                        tree_.root(), name));
      if (!may_be_bucket(name) || (is_minio() && kind == EntryKind::file)) return true;
      if (kind == EntryKind::directory)
        overview.buckets.emplace_back(name);
      else if (others++ == 0)
        example = name;
      return true;
    };
    PREDA_CHECK(tree_.list({}, collect));
    std::ranges::sort(overview.buckets);
    if (others > 0)
      overview.omitted.push_back(
          fmt::format("files and symbolic links directly in {} belong to no bucket ({}, such as "
                      "{:?}). To import a directory as "
                      "one bucket, specify its parent and then its name",
                      tree_.root(), others, example));
    return overview;
  }

  bool has_bucket(const std::string& name) const override {
    const auto found = tree_.open_directory(name);
    return may_be_bucket(name) && (found || found.error().code != ErrorCode::NotFound);
  }

  Key load_key(const std::string& bucket, const std::string& key,
               std::string_view id) const override {
    auto found = key.ends_with('/') ? load_folder(bucket + "/" + key) : load_file(bucket, key);
    if (!found && found.error().code != ErrorCode::NotFound)
      return unreadable_key(
          key, fmt::format("cannot read it: {}. Replace it with a readable file, or move it away",
                           found.error().detail));
    if (!found || (!id.empty() && id != kNullId)) return {key};
    return {key, {*std::move(found)}};
  }

  Result<void> list(const std::string& path, const NameVisitor& visit) const override {
    bool is_drive = false;
    Result<void> listed = tree_.list(path, [&](std::string_view entry, EntryKind kind) {
      is_drive = !is_minio() && entry == kSystemBucket;
      std::string name{entry};
      if (kind == EntryKind::directory) visit(name += '/', true);
      visit(std::move(name), false);
      return !is_drive;
    });
    if (is_drive)
      return make_error(ErrorCode::Unsupported,
                        "it is a MinIO drive. Specify the drives instead of a parent directory");
    if (!listed && listed.error().code == ErrorCode::NotFound) return {};
    return listed;
  }

 private:
  Result<Version> load_folder(const std::string& path) const {
    PREDA_TRY(const ReadOnlyFile directory, tree_.open_directory(path));
    bool is_empty = true;
    PREDA_CHECK(tree_.list(path, [&](std::string_view, EntryKind) { return is_empty = false; }));
    if (!is_empty) return make_error(ErrorCode::NotFound);
    return Version{.modified_ns = directory.modified_ns,
                   .etag = kEmptyEtag,
                   .content = std::make_shared<FileContent>(directory)};
  }

  Result<Version> load_file(const std::string& bucket, const std::string& key) const {
    PREDA_TRY(ReadOnlyFile file, tree_.open_file(bucket + "/" + key));
    Version version{.modified_ns = file.modified_ns, .size_bytes = file.size_bytes};
    const std::string lowercase = ascii_lowercase(key);
    for (const auto& [suffix, type] : kTypesBySuffix) {
      if (lowercase.ends_with(suffix)) version.headers["content-type"] = type;
    }
    if (is_minio() && bucket != kSystemBucket) {
      PREDA_TRY(const auto text,
                load_system_file(fmt::format("buckets/{}/{}/fs.json", bucket, key)));
      if (text && !text->empty()) {
        PREDA_CHECK(apply_fs_json(*text, version));
      }
    }
    // An MD5 would make every listing read all data. The suffix tells clients that this is none.
    if (version.etag.empty() || version.etag.starts_with(std::string(32, '0')))
      version.etag = fmt::format("{:016x}{:016x}-0", file.modified_ns, file.size_bytes);
    // In the fs format, .minio.sys has the users' secret keys as plain files.
    const std::string path = "/" + key;
    if (!is_minio() &&
        (path.ends_with("/xl.meta") || path.find("/.minio.sys/") != std::string::npos))
      version.obstacle = "it is MinIO's metadata. Specify the directory that contains .minio.sys";
    if (version.obstacle.empty()) version.content = std::make_shared<FileContent>(std::move(file));
    return version;
  }

  ReadOnlyTree tree_;
  std::string deployment_;
};

}  // namespace

std::string ascii_lowercase(std::string text) {
  std::ranges::transform(text, text.begin(), [](char c) {
    return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  });
  return text;
}

Result<void> apply_fs_json(std::string_view text, Version& version) {
  FsMetadata stored;
  if (!decode_json(text, stored))
    return make_error(ErrorCode::Corruption, "its fs.json is damaged");
  for (auto& [name, value] : stored.meta) version.set_metadata(name, std::move(value));
  std::vector<Part> parts;
  std::uint64_t left_bytes = version.size_bytes;
  for (const FsPart& part : stored.parts) {
    const std::uint32_t previous = parts.empty() ? 0 : parts.back().number;
    if (part.number <= previous || part.number > 10'000 || part.size > left_bytes) return {};
    parts.push_back({part.number, part.size});
    left_bytes -= part.size;
  }
  if (left_bytes == 0) version.parts = std::move(parts);
  return {};
}

Result<VolumePtr> open_file_volume(ReadOnlyTree tree, std::string deployment) {
  // Other nodes of this machine, and copies of their directories, have the same master keys.
  tree.exclude_marked({"predastore.toml", "drive.id"});
  if (tree.is_within_excluded())
    return make_error(ErrorCode::Unauthorized,
                      fmt::format("{} is within a directory of a node's configuration, keys or "
                                  "data. Move the files elsewhere",
                                  tree.root()));
  return VolumePtr{std::make_shared<FileVolume>(std::move(tree), std::move(deployment))};
}

}  // namespace predastore::volume
