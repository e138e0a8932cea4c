#include "admin/apply_file/history.h"

#include <fmt/format.h>

#include <utility>

#include "base/parse.h"
#include "base/text.h"
#include "meta/settings.h"
#include "telemetry/log.h"

namespace predastore::admin {

struct BaselineJson {
  std::vector<std::string> nodes{};
  std::string digest{};
  std::uint64_t sequence = 0;
  JsonMap<std::string> settings{};
};
BOOST_DESCRIBE_STRUCT(BaselineJson, (), (nodes, digest, sequence, settings))

struct HistoryJson {
  std::uint64_t sequence = 0;
  std::vector<std::string> digests{};
  JsonMap<std::string> applied{};
  std::vector<BaselineJson> baselines{};
  std::vector<std::string> disabled{};
  std::vector<std::string> deferred{};
};
BOOST_DESCRIBE_STRUCT(HistoryJson, (), (sequence, digests, applied, baselines, disabled, deferred))

namespace {

using meta::settings::kApplyHistoryName;
using meta::settings::kApplyPageName;

constexpr std::size_t kDigestsKept = 64;
constexpr std::size_t kBaselinesKept = 16;
constexpr std::size_t kHistoryPageBytes = std::size_t{60} << 10;
constexpr std::uint32_t kPagesPerListing = 16;
constexpr char kUncertain = '?';

// Empty if the setting is absent.
std::string fingerprint_in(const Fingerprints& settings, const std::string& path) {
  const auto found = settings.find(path);
  return found == settings.end() ? std::string{} : found->second;
}

void copy_fingerprint(const Fingerprints& from, const std::string& path, Fingerprints& to) {
  to.erase(path);
  if (const auto found = from.find(path); found != from.end()) to.insert(*found);
}

std::string page_prefix(const HistoryRoot& root) {
  return fmt::format("{}{:016x}-{:016x}/", kApplyPageName, root.generation, root.writer);
}

// A writer of a later generation may not have stored its root yet.
Task<Result<void>> remove_old_pages(meta::SettingsService* meta, HistoryRoot root,
                                    Instant deadline) {
  const std::string later = page_prefix({.generation = root.generation + 1});
  for (std::string after;;) {
    PREDA_CO_TRY(const auto listing,
                 co_await meta->list_settings(std::string{kApplyPageName}, after, kPagesPerListing,
                                              deadline));
    for (const auto& page : listing.settings) {
      after = page.first;
      if (after >= later || after.starts_with(page_prefix(root))) continue;
      meta::SettingChange removal{after, page.second, std::nullopt};
      PREDA_CO_CHECK(co_await meta->change_setting(std::move(removal), deadline));
    }
    if (!listing.is_truncated || listing.settings.empty()) co_return Result<void>{};
  }
}

}  // namespace

bool ApplyHistory::has_seen(const SeenFile& file) const {
  const Baseline* own = baseline_of(file.node);
  return own != nullptr && own->digest == file.digest;
}

bool ApplyHistory::is_latest(const SeenFile& file) const {
  return !digests_.empty() && digests_.back() == file.digest;
}

bool ApplyHistory::is_outdated(const SeenFile& file) const {
  return !is_latest(file) && sequence_of(file) != 0;
}

bool ApplyHistory::has_unfinished_edit() const {
  return std::ranges::any_of(applied_,
                             [](const auto& each) { return each.second.starts_with(kUncertain); });
}

// Where the node has no certain value, the applied one is not an edit.
SeenFile ApplyHistory::with_previous_entries(SeenFile file) const {
  const Baseline* own = baseline_of(file.node);
  for (const auto& [path, hash] : own != nullptr ? own->settings : applied_) {
    if (file.settings.contains(path) || SettingPath::parse(path).section == "targets") continue;
    if (hash.starts_with(kUncertain))
      copy_fingerprint(applied_, path, file.settings);
    else
      file.settings.emplace(path, hash);
  }
  return {std::move(file.node), std::move(file.settings)};
}

SettingPaths ApplyHistory::find_edits(const SeenFile& file) const {
  const Baseline* own = baseline_of(file.node);
  const Fingerprints previous = own != nullptr ? own->settings : Fingerprints{};
  SettingPaths edits;
  const auto compare = [&](const auto& setting) {
    const std::string wanted = fingerprint_in(file.settings, setting.first);
    const std::string applied = fingerprint_in(applied_, setting.first);
    if (wanted != applied &&
        (wanted != fingerprint_in(previous, setting.first) || applied.starts_with(kUncertain)))
      edits.insert(setting.first);
  };
  std::ranges::for_each(file.settings, compare);
  if (!file.is_empty) std::ranges::for_each(previous, compare);
  return edits;
}

SettingPaths ApplyHistory::find_first_edits(const SeenFile& file, SettingPaths cautious) const {
  std::erase_if(cautious, [this](const std::string& path) {
    return applied_.contains(SettingPath::parse(path).entry());
  });
  // Another node may have created a bucket, but not yet its rules.
  for (const auto& [path, hash] : file.settings) {
    if (fingerprint_in(applied_, path) == kUncertain + hash) cautious.insert(path);
  }
  return cautious;
}

void ApplyHistory::skip(const SeenFile& file) {
  Baseline next{{}, file.digest, sequence_of(file), file.settings};
  // The node has seen both values, and applied neither, so either can be an edit next time.
  if (const Baseline* own = baseline_of(file.node)) {
    for (const Fingerprints* side : {&own->settings, &file.settings}) {
      for (const auto& setting : *side) {
        const std::string& path = setting.first;
        if (fingerprint_in(own->settings, path) != fingerprint_in(file.settings, path))
          next.settings[path] = kUncertain;
      }
    }
  }
  set_baseline(file.node, std::move(next));
}

void ApplyHistory::begin(const SeenFile& file, const SettingPaths& edits, bool is_first) {
  const Baseline* own = baseline_of(file.node);
  const Baseline previous = own != nullptr ? *own : Baseline{};
  const bool is_new_file = digests_.empty() || (!is_first && previous.settings != file.settings);
  if (!file.is_empty && is_new_file && !is_latest(file)) {
    digests_.push_back(file.digest);
    ++sequence_;
    if (digests_.size() > kDigestsKept) digests_.erase(digests_.begin());
  }
  Baseline next{{}, {}, is_latest(file) ? sequence_ : previous.sequence, file.settings};
  if (file.is_empty) next.settings.insert(previous.settings.begin(), previous.settings.end());
  if (is_first) {
    Fingerprints unknown = file.settings;
    std::erase_if(unknown, [this](const auto& each) {
      return applied_.contains(SettingPath::parse(each.first).entry());
    });
    applied_.merge(unknown);
  }
  for (const std::string& path : edits) {
    next.settings[path] = kUncertain;
    applied_[path] = kUncertain + fingerprint_in(file.settings, path);
  }
  set_baseline(file.node, std::move(next));
}

void ApplyHistory::finish(const SeenFile& file, const SettingPaths& edits) {
  const Baseline* own = baseline_of(file.node);
  Baseline next = own != nullptr ? *own : Baseline{.settings = file.settings};
  next.digest = file.digest;
  for (const std::string& path : edits) {
    copy_fingerprint(file.settings, path, next.settings);
    // Otherwise another node has begun or finished an edit of this setting meanwhile.
    if (fingerprint_in(applied_, path) != kUncertain + fingerprint_in(file.settings, path))
      continue;
    copy_fingerprint(file.settings, path, applied_);
    if (file.settings.contains(path)) disabled.erase(path);
  }
  set_baseline(file.node, std::move(next));
}

bool ApplyHistory::catch_up(const SeenFile& file) {
  if (!has_seen(file) || !is_latest(file) || baseline_of(file.node)->sequence == sequence_)
    return false;
  set_baseline(file.node, {{}, file.digest, sequence_, file.settings});
  return true;
}

std::string ApplyHistory::encode() const {
  HistoryJson json{.sequence = sequence_, .digests = digests_};
  json.applied.assign(applied_.begin(), applied_.end());
  for (const Baseline& each : baselines_) {
    json.baselines.push_back({each.nodes, each.digest, each.sequence});
    json.baselines.back().settings.assign(each.settings.begin(), each.settings.end());
  }
  json.disabled.assign(disabled.begin(), disabled.end());
  json.deferred.assign(deferred.begin(), deferred.end());
  return encode_json(json);
}

std::optional<ApplyHistory> ApplyHistory::decode(std::string_view text) {
  HistoryJson json;
  if (!decode_json(text, json) || json.sequence < json.digests.size()) return std::nullopt;
  ApplyHistory history;
  history.sequence_ = json.sequence;
  history.digests_ = std::move(json.digests);
  history.applied_.insert(json.applied.begin(), json.applied.end());
  for (const BaselineJson& each : json.baselines) {
    history.baselines_.push_back({each.nodes, each.digest, each.sequence});
    history.baselines_.back().settings.insert(each.settings.begin(), each.settings.end());
  }
  history.disabled.insert(json.disabled.begin(), json.disabled.end());
  history.deferred.insert(json.deferred.begin(), json.deferred.end());
  return history;
}

const ApplyHistory::Baseline* ApplyHistory::baseline_of(const std::string& node) const {
  const auto found = std::ranges::find_if(baselines_, [&node](const Baseline& each) {
    return std::ranges::count(each.nodes, node) > 0;
  });
  return found == baselines_.end() ? nullptr : &*found;
}

// Nodes with the same file share a baseline. Those of removed nodes drop out in time.
void ApplyHistory::set_baseline(const std::string& node, Baseline next) {
  next.nodes = {node};
  for (Baseline& each : baselines_) {
    std::erase(each.nodes, node);
    if (each.digest != next.digest || each.sequence != next.sequence ||
        each.settings != next.settings)
      continue;
    next.nodes.insert(next.nodes.end(), each.nodes.begin(), each.nodes.end());
    each.nodes.clear();
  }
  std::erase_if(baselines_, [](const Baseline& each) { return each.nodes.empty(); });
  if (baselines_.size() >= kBaselinesKept) baselines_.erase(baselines_.begin());
  baselines_.push_back(std::move(next));
}

std::uint64_t ApplyHistory::sequence_of(const SeenFile& file) const {
  const Baseline* own = baseline_of(file.node);
  std::uint64_t sequence = sequence_ - digests_.size();
  for (const std::string& each : digests_) {
    ++sequence;
    if (each == file.digest && (own == nullptr || sequence >= own->sequence)) return sequence;
  }
  return 0;
}

std::string HistoryRoot::encode() const {
  return fmt::format("{} {} {}\n{}", generation, writer, further_pages, text);
}

std::optional<HistoryRoot> HistoryRoot::decode(std::string_view stored) {
  const auto number = parse_integer<std::uint64_t>(take_until(stored, ' '));
  const auto token = parse_integer<std::uint64_t>(take_until(stored, ' '));
  const auto pages = parse_integer<std::uint32_t>(take_until(stored, '\n'));
  if (!number || !token || !pages) return std::nullopt;
  return HistoryRoot{*number, *token, *pages, std::string{stored}};
}

Task<Result<StoredHistory>> fetch_history(meta::SettingsService* meta, Instant deadline) {
  const std::string name{kApplyHistoryName};
  StoredHistory stored;
  PREDA_CO_TRY(stored.root, co_await meta->get_setting(name, deadline));
  if (!stored.root) co_return stored;
  HistoryRoot root = HistoryRoot::decode(*stored.root).value_or(HistoryRoot{});
  for (std::uint32_t number = 1; number <= root.further_pages; ++number) {
    const std::string page_name = page_prefix(root) + std::to_string(number);
    PREDA_CO_TRY(const auto page, co_await meta->get_setting(page_name, deadline));
    if (page) {
      root.text += *page;
      continue;
    }
    PREDA_CO_TRY(const auto again, co_await meta->get_setting(name, deadline));
    if (again != stored.root)
      co_return make_error(ErrorCode::Unavailable, "another node is applying its apply file");
    break;
  }
  if (auto history = ApplyHistory::decode(root.text))
    stored.history = *std::move(history);
  else
    telemetry::log_warn("failed to decode the record of earlier apply files, and ignored it");
  co_return stored;
}

// Order of writes: the further pages under a new name, the root that names them, and the removal of
// earlier pages.
Task<Result<void>> store_history(Environment env, meta::SettingsService* meta,
                                 const StoredHistory* stored, Instant deadline) {
  const HistoryRoot previous =
      HistoryRoot::decode(stored->root.value_or("")).value_or(HistoryRoot{});
  const std::string text = stored->history.encode();
  HistoryRoot root{previous.generation + 1, env.random.next_u64(), 0,
                   text.substr(0, kHistoryPageBytes)};
  for (std::size_t at = kHistoryPageBytes; at < text.size(); at += kHistoryPageBytes) {
    const std::string name = page_prefix(root) + std::to_string(++root.further_pages);
    PREDA_CO_CHECK(co_await meta->put_setting(name, text.substr(at, kHistoryPageBytes), deadline));
  }
  meta::SettingChange swap{std::string{kApplyHistoryName}, stored->root, root.encode()};
  PREDA_CO_CHECK(co_await meta->change_setting(std::move(swap), deadline));
  // The next writer removes the pages that remain after a failure.
  if (previous.further_pages + root.further_pages > 0)
    (void)co_await remove_old_pages(meta, std::move(root), deadline);
  co_return Result<void>{};
}

}  // namespace predastore::admin
