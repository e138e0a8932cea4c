#include "volume/xl/xl_volume.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "volume/encoding/decoding.h"
#include "volume/msgpack.h"

namespace predastore::volume {
namespace {

constexpr std::string_view kFinalSlash = "__XLDIR__";

class XlVolume final : public Volume {
 public:
  XlVolume(std::string deployment, std::vector<ErasureSet> sets, std::vector<std::string> notes,
           const crypto::Secret& key)
      : Volume(key),
        deployment_(std::move(deployment)),
        sets_(std::move(sets)),
        overview_{.notes = std::move(notes)} {}

  // A drive's format lists only its own pool.
  Result<void> check_pools(std::size_t pool_count) {
    const auto file = load_system_file("pool.bin");
    if (!file) overview_.omitted.push_back("server pools may be missing: " + file.error().detail);
    if (!file || !*file || (*file)->size() < 4) return {};
    PackReader reader{std::string_view{**file}.substr(4)};
    std::uint64_t expected = 0;
    reader.fields([&](std::string_view name) {
      if (name == "pls") expected = PackReader{reader}.array_size();
      reader.skip();
    });
    if (expected <= pool_count) return {};
    return make_error(ErrorCode::NotFound,
                      fmt::format("too few drives: they belong to {} of {} server pools. Mount and "
                                  "name the drives of all pools",
                                  pool_count, expected));
  }

  const std::string& deployment() const override { return deployment_; }

  Result<Overview> load_overview() const override {
    std::map<std::string, bool> is_directory;
    const auto collect = [&](std::string_view name, EntryKind kind) {
      if (kind != EntryKind::file && may_be_bucket(name))
        is_directory[std::string{name}] |= kind == EntryKind::directory;
      return true;
    };
    PREDA_CHECK(list_drives({}, collect));
    Overview overview = overview_;
    for (const auto& [name, is_real] : is_directory) {
      if (!is_real)
        overview.omitted.push_back(
            fmt::format("{:?} is a symbolic link or a special file. Mount its target there", name));
      else if (has_bucket(name))
        overview.buckets.push_back(name);
      else
        overview.notes.push_back(
            fmt::format("bucket {:?} counts as deleted, because most drives lack it", name));
    }
    return overview;
  }

  bool has_bucket(const std::string& name) const override {
    if (!may_be_bucket(name)) return false;
    return std::ranges::any_of(sets_, [&name](const ErasureSet& set) {
      std::size_t holders = 0, against = 0;
      for (const Drive& drive : set.drives) {
        const auto found = drive.tree->open_directory(name);
        if (found) ++holders;
        if (!found && found.error().code == ErrorCode::NotFound && !drive.is_healing) ++against;
      }
      return !set.sees_all_writes(against) || against <= holders;
    });
  }

  Key load_key(const std::string& bucket, const std::string& key,
               std::string_view id) const override {
    std::string path = bucket + "/" + key;
    if (key.ends_with('/')) path.replace(path.size() - 1, 1, kFinalSlash);
    Key all{key};
    for (const ErasureSet& set : sets_) {
      Key found = set.load_versions(path, id);
      all.leftovers += found.leftovers;
      std::ranges::move(found.versions, std::back_inserter(all.versions));
    }
    // Several pools can have versions of a key, and during a rebalance the same ones.
    std::ranges::stable_sort(all.versions, std::greater{}, &Version::modified_ns);
    std::set<std::string> ids;
    std::erase_if(all.versions,
                  [&ids](const Version& each) { return !ids.insert(each.id).second; });
    for (Version& version : all.versions)
      version = decode_version(std::move(version), bucket, key, static_key());
    return all;
  }

  Result<void> list(const std::string& path, const NameVisitor& visit) const override {
    return list_drives(path, [&visit](std::string_view entry, EntryKind kind) {
      if (kind == EntryKind::file) return true;
      std::string name{entry};
      if (kind == EntryKind::directory) visit(name + "/", true);
      if (name.ends_with(kFinalSlash))
        name.replace(name.size() - kFinalSlash.size(), kFinalSlash.size(), 1, '/');
      visit(std::move(name), false);
      return true;
    });
  }

 private:
  Result<void> list_drives(const std::string& path, const EntryVisitor& visit) const {
    for (const ErasureSet& set : sets_) {
      std::size_t witnesses = 0;
      std::string problem;
      for (const Drive& drive : set.drives) {
        const Result<void> listed = drive.tree->list(path, visit);
        if (!listed && listed.error().code != ErrorCode::NotFound)
          problem = drive.tree->root() + ": " + listed.error().detail;
        else if (!drive.is_healing)
          ++witnesses;
      }
      if (!set.sees_all_writes(witnesses)) return make_error(ErrorCode::Io, std::move(problem));
    }
    return {};
  }

  std::string deployment_;
  std::vector<ErasureSet> sets_;
  Overview overview_;  // without the buckets
};

}  // namespace

Result<VolumePtr> open_xl_volume(std::string deployment, std::vector<ErasureSet> sets,
                                 std::size_t pool_count, std::vector<std::string> notes,
                                 const crypto::Secret& static_key) {
  auto opened = std::make_shared<XlVolume>(std::move(deployment), std::move(sets), std::move(notes),
                                           static_key);
  PREDA_CHECK(opened->check_pools(pool_count));
  return VolumePtr{std::move(opened)};
}

}  // namespace predastore::volume
