#include "console/folder_download.h"

#include <fmt/format.h>

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/json/codec.h"
#include "base/parse.h"
#include "console/gateway_exchange.h"
#include "console/page_files.h"
#include "console/signing.h"
#include "console/xml_elements.h"
#include "console/zip_writer.h"
#include "env/concurrently.h"
#include "s3wire/dates.h"
#include "s3wire/query.h"
#include "telemetry/log.h"

namespace predastore::console {
namespace {

using admin::api::DownloadCheck;

// The keys and the archive's index stay in memory until the end: about 500,000 entries.
constexpr std::size_t kDirectoryMaxBytes = std::size_t{64} << 20;
constexpr std::size_t kDirectoryEntryBytes = 55;  // without the name
constexpr int kThrottledAttemptsMax = 30;
// The user waits for the check before the download starts.
constexpr Duration kCheckDuration = 3s;
constexpr std::uint64_t kCheckedMin = 100;
constexpr std::size_t kUnreadableMax = 100;
// The small objects of a batch are read concurrently, into at most 4 MiB.
constexpr std::size_t kBatchObjects = 16;
constexpr std::uint64_t kSmallObjectMaxBytes = 256 << 10;

// The archive on its way to the browser.
class Archive {
 public:
  Archive(http::Exchange& browser, std::string file_name)
      : browser_(browser), file_name_(std::move(file_name)) {}

  void begin_entry(std::string name, std::uint64_t size_bytes, std::int64_t modified_s) {
    pending_.append(Buffer::take(writer_.begin_entry(std::move(name), size_bytes, modified_s)));
  }
  Task<Result<void>> write(BufferChain data) {
    for (const Buffer& buffer : data.buffers()) writer_.add_data(buffer);
    pending_.append(data);
    return flush();
  }
  Task<Result<void>> end_entry() {
    pending_.append(Buffer::take(writer_.end_entry()));
    co_return co_await flush();
  }
  Task<Result<void>> finish() {
    pending_.append(Buffer::take(std::move(writer_).finish()));
    PREDA_CO_CHECK(co_await flush());
    co_return co_await browser_.finish();
  }

 private:
  Task<Result<void>> flush() {
    if (!browser_.has_begun()) {
      http::ResponseHead head;
      head.headers = inert_headers();
      // A browser may block the download of a sandboxed response to a form.
      head.headers.remove("Content-Security-Policy");
      head.headers.add("Content-Security-Policy", "default-src 'none'");
      head.headers.add("Content-Type", "application/zip");
      head.headers.add("Content-Disposition", attachment_header(file_name_));
      head.headers.add("Cache-Control", "no-store");
      browser_.begin(std::move(head), std::nullopt);
    }
    return browser_.write(std::exchange(pending_, {}));
  }

  http::Exchange& browser_;
  std::string file_name_;
  ZipWriter writer_;
  BufferChain pending_;
};

struct Entry {
  Archive* archive;
  std::string name;
  bool is_folder_marker;  // without data, it becomes the directory of `name`

  void begin(std::uint64_t size_bytes, std::int64_t modified_s) const {
    const bool is_directory = is_folder_marker && size_bytes == 0 && name.contains('/');
    archive->begin_entry(is_directory ? name.substr(0, name.rfind('/') + 1) : name, size_bytes,
                         modified_s);
  }
};

// A request whose successful response becomes `entry`, if that is set. Other bodies,
// which are listings, errors and small objects, are collected.
class ArchiveRequest final : public GatewayExchange {
 public:
  ArchiveRequest(http::Exchange& connection, http::RequestHead head, const Entry* entry)
      : GatewayExchange(connection, std::move(head), Buffer{}), entry_(entry) {}

  unsigned status() const { return status_; }
  bool is_complete() const { return is_finished_ && !is_aborted_; }
  std::string take_text() { return std::move(text_); }
  std::int64_t modified_s() const { return pending_.modified_s; }
  // A longer body stays incomplete.
  void limit_text(std::size_t bytes_max) { text_bytes_max_ = bytes_max; }

  // The connection has room for one observer, and only the request that writes to it can wait.
  void tell_waits(std::function<void(bool)> told) override {
    if (entry_ != nullptr) GatewayExchange::tell_waits(std::move(told));
  }

  Task<Result<void>> respond(http::ResponseHead head, Buffer bytes) override {
    begin(std::move(head), bytes.size());
    BufferChain chain{std::move(bytes)};
    PREDA_CO_CHECK(co_await write(std::move(chain)));
    co_return co_await finish();
  }
  void begin(http::ResponseHead head, std::optional<std::uint64_t> content_length) override {
    status_ = head.status;
    if (status_ != 200) return;
    PREDA_ASSERT(content_length.has_value() || entry_ == nullptr);
    pending_ = {content_length.value_or(0),
                s3::parse_http_date(head.headers.get("last-modified")).value_or(0)};
  }
  Task<Result<void>> write(BufferChain chain) override {
    if (start_entry()) co_return co_await entry_->archive->write(std::move(chain));
    if (status_ == 200 && pending_.size_bytes > text_bytes_max_)
      co_return make_error(ErrorCode::Unavailable, "the object has grown since its listing");
    for (const Buffer& buffer : chain.buffers()) text_ += buffer.text();
    co_return Result<void>{};
  }
  Task<Result<void>> finish() override {
    start_entry();
    is_finished_ = true;
    co_return Result<void>{};
  }
  void abort() override { is_aborted_ = true; }
  bool has_begun() const override { return status_ != 0; }
  bool has_sent_head() const override { return has_sent_head_; }

 private:
  struct EntryHead {
    std::uint64_t size_bytes;
    std::int64_t modified_s;
  };

  // Until its first write, the gateway may replace the response with an error.
  bool start_entry() {
    const bool is_entry = status_ == 200 && entry_ != nullptr;
    if (is_entry && !has_sent_head_) entry_->begin(pending_.size_bytes, pending_.modified_s);
    has_sent_head_ = true;
    return is_entry;
  }

  const Entry* entry_;
  EntryHead pending_{};
  unsigned status_ = 0;
  std::string text_;
  std::size_t text_bytes_max_ = std::string::npos;
  bool has_sent_head_ = false;
  bool is_finished_ = false;
  bool is_aborted_ = false;
};

class FolderDownload {
 public:
  FolderDownload(GatewayAccess access, Selection selection)
      : access_(access),
        selection_(std::move(selection)),
        path_("/" + s3::encode_uri(selection_.bucket, false)),
        archive_(access.browser, file_name()) {}

  Task<Result<void>> run() {
    // The name of an entry depends on later keys, so the listing comes first.
    PREDA_CO_CHECK(co_await list_keys());
    std::vector<std::string_view> relative;
    for (const auto& [key, is_small] : keys_)
      relative.push_back(std::string_view{key}.substr(selection_.base.size()));
    std::string report_name = "NOT-DOWNLOADED.txt";
    while (keys_.contains(selection_.base + report_name)) report_name.insert(0, "_");
    if (selection_.reports_unreadable) relative.emplace_back(report_name);
    const std::vector<std::string> names = unique_entry_names(relative);
    auto name = names.begin();
    for (auto next = keys_.begin(); next != keys_.end();) {
      std::vector<Object> batch;
      for (; next != keys_.end() && batch.size() < kBatchObjects; ++next, ++name)
        batch.push_back({next->first, *name, next->second});
      PREDA_CO_CHECK(co_await add_batch(std::move(batch)));
    }
    if (!report_.empty()) {
      PREDA_CO_CHECK(co_await add_report(names.back()));
    }
    co_return co_await archive_.finish();
  }

  Task<Result<DownloadCheck>> check() {
    PREDA_CO_CHECK(co_await list_keys());
    DownloadCheck result{.objects = keys_.size()};
    const Instant deadline = access_.clock.now() + kCheckDuration;
    for (const auto& [key, is_small] : keys_) {
      if (result.unreadable.size() == kUnreadableMax) break;
      if (result.checked >= kCheckedMin && access_.clock.now() >= deadline) break;
      PREDA_CO_TRY(const Outcome outcome, co_await send("HEAD", target_of(key), nullptr));
      ++result.checked;
      if (outcome.status != 200 && !was_deleted_since(key, outcome))
        result.unreadable.push_back({key, cause_of(outcome)});
    }
    co_return result;
  }

 private:
  struct Outcome {
    unsigned status = 0;
    bool is_complete = false;
    std::string text{};
    std::int64_t modified_s = 0;

    bool is_ok() const { return status == 200 && is_complete; }
    bool is_rejected() const { return status >= 400 && status <= 404; }
  };

  struct Object {
    std::string key;
    std::string name;  // of its entry
    bool is_small = false;
    Outcome read_ahead{};
  };

  std::string file_name() const {
    const std::string& base = selection_.base;
    const std::string folder = base.substr(0, base.find_last_not_of('/') + 1);
    return (folder.empty() ? selection_.bucket : folder) + ".zip";
  }

  std::string target_of(const std::string& key) const {
    return path_ + "/" + s3::encode_uri(key, true);
  }

  Task<Result<void>> list_keys() {
    for (const std::string& key : selection_.keys) keys_.emplace(key, false);
    for (const std::string& prefix : selection_.prefixes) {
      PREDA_CO_CHECK(co_await add_folder(prefix));
    }
    co_return Result<void>{};
  }

  Task<Result<void>> add_folder(std::string prefix) {
    const std::string first_page =
        path_ + "?list-type=2&encoding-type=url&prefix=" + s3::encode_uri(prefix, false);
    for (std::string target = first_page;;) {
      PREDA_CO_TRY(const Outcome outcome, co_await send("GET", target, nullptr));
      if (!outcome.is_ok()) co_return read_error(prefix, outcome);
      const std::string& page = outcome.text;
      const std::vector<std::string> encoded = element_texts(page, "Key");
      const std::vector<std::string> sizes = element_texts(page, "Size");
      for (std::size_t i = 0; i < encoded.size(); ++i) {
        std::string key = s3::decode_query(encoded[i]).value_or(encoded[i]);
        if (key == selection_.base) continue;  // the marker of the folder itself
        directory_bytes_ += kDirectoryEntryBytes + key.size();
        const auto size_bytes =
            i < sizes.size() ? parse_integer<std::uint64_t>(sizes[i]) : std::nullopt;
        keys_[std::move(key)] = size_bytes && *size_bytes <= kSmallObjectMaxBytes;
      }
      if (directory_bytes_ > kDirectoryMaxBytes)
        co_return make_error(ErrorCode::InvalidArgument,
                             "the folder has too many objects for one archive");
      const std::string next = element_text(page, "NextContinuationToken");
      if (next.empty()) co_return Result<void>{};
      target = first_page + "&continuation-token=" + s3::encode_uri(next, false);
    }
  }

  Task<Result<void>> add_batch(std::vector<Object> batch) {
    const auto read = std::bind_front(&FolderDownload::read_ahead, this);
    PREDA_CO_CHECK(co_await for_each_concurrently(access_.clock, batch, read));
    for (Object& object : batch) {
      PREDA_CO_CHECK(co_await add_object(std::move(object)));
    }
    co_return Result<void>{};
  }

  // One attempt, so that the requests of a batch do not compete for a rate limit for long.
  Task<Result<void>> read_ahead(Object& object) {
    if (!object.is_small) co_return Result<void>{};
    PREDA_CO_TRY(object.read_ahead,
                 co_await send_once("GET", target_of(object.key), nullptr, kSmallObjectMaxBytes));
    co_return Result<void>{};
  }

  Task<Result<void>> add_object(Object object) {
    const std::string& key = object.key;
    const Entry entry{&archive_, std::move(object.name), key.ends_with('/')};
    Outcome& outcome = object.read_ahead;
    if (outcome.is_ok()) {
      entry.begin(outcome.text.size(), outcome.modified_s);
      BufferChain data{Buffer::take(std::move(outcome.text))};
      PREDA_CO_CHECK(co_await archive_.write(std::move(data)));
    } else if (!outcome.is_rejected()) {
      PREDA_CO_TRY(outcome, co_await send("GET", target_of(key), &entry));
    }
    if (outcome.is_ok()) co_return co_await archive_.end_entry();
    if (was_deleted_since(key, outcome)) co_return Result<void>{};
    if (!selection_.reports_unreadable || !outcome.is_rejected())
      co_return read_error(key, outcome);
    // Quoted, because a key can contain line breaks.
    report_ += fmt::format("{}: {}\n", encode_json(key), cause_of(outcome));
    if (report_.size() > kDirectoryMaxBytes) co_return read_error(key, outcome);
    co_return Result<void>{};
  }

  Task<Result<void>> add_report(std::string name) {
    const std::int64_t now_s = access_.clock.wall_now().time_since_epoch().count() / 1000;
    archive_.begin_entry(std::move(name), report_.size(), now_s);
    BufferChain text{Buffer::take(std::move(report_))};
    PREDA_CO_CHECK(co_await archive_.write(std::move(text)));
    co_return co_await archive_.end_entry();
  }

  // Whether a folder's listing had the object, and it has been deleted since.
  bool was_deleted_since(const std::string& key, const Outcome& outcome) const {
    const std::string code = element_text(outcome.text, "Code");
    return outcome.status == 404 && (code.empty() || code == "NoSuchKey") &&
           !selection_.keys.contains(key);
  }

  Task<Result<Outcome>> send_once(std::string method, std::string target, const Entry* entry,
                                  std::size_t text_bytes_max) {
    http::RequestHead head{.method = std::move(method), .target = std::move(target), .headers = {}};
    for (const http::Header& header : access_.browser.request().headers.entries()) {
      if (is_condition_header(header.name)) head.headers.add(header.name, header.value);
    }
    PREDA_CO_CHECK(sign_request(head, access_.session, {access_.region, access_.clock.wall_now()}));
    ArchiveRequest request{access_.browser, std::move(head), entry};
    request.limit_text(text_bytes_max);
    co_await request.send_to(access_.gateway);
    Outcome outcome{request.status(), request.is_complete(), request.take_text(),
                    request.modified_s()};
    co_return outcome;
  }

  Task<Result<Outcome>> send(std::string method, std::string target, const Entry* entry) {
    for (int attempt = 1;; ++attempt) {
      PREDA_CO_TRY(Outcome outcome, co_await send_once(method, target, entry, std::string::npos));
      // The response to HEAD has no error code.
      const bool is_throttled = method == "HEAD" ? outcome.status == 503
                                                 : element_text(outcome.text, "Code") == "SlowDown";
      if (attempt == kThrottledAttemptsMax || !is_throttled) co_return outcome;
      co_await sleep_for(access_.clock, 200ms);
    }
  }

  // Policies can test these.
  static bool is_condition_header(std::string_view name) {
    return http::starts_ignoring_case(name, "x-forwarded-") ||
           http::equal_ignoring_case(name, "user-agent") ||
           http::equal_ignoring_case(name, "referer");
  }

  static std::string cause_of(const Outcome& outcome) {
    std::string message = element_text(outcome.text, "Message");
    if (!message.empty()) return message;
    if (outcome.status == 200) return "the transfer was aborted";
    if (outcome.status == 400) return "the object needs its customer-provided key (SSE-C)";
    if (outcome.status == 403) return "access is denied";
    if (outcome.status == 404) return "the object no longer exists";
    return fmt::format("the server returned HTTP {}", outcome.status);
  }

  Error read_error(const std::string& key, const Outcome& outcome) const {
    ErrorCode code = ErrorCode::Unavailable;
    if (outcome.status == 400) code = ErrorCode::InvalidArgument;
    if (outcome.status == 403) code = ErrorCode::Unauthorized;
    if (outcome.status == 404) code = ErrorCode::NotFound;
    return make_error(
        code, fmt::format("failed to read {}/{}: {}", selection_.bucket, key, cause_of(outcome)));
  }

  GatewayAccess access_;
  Selection selection_;
  std::string path_;
  std::map<std::string, bool> keys_;  // whether a listing has shown that the object is small
  std::size_t directory_bytes_ = 0;
  std::string report_;  // a line for each unreadable object
  Archive archive_;
};

}  // namespace

Result<Selection> parse_selection(std::string_view query) {
  Selection selection;
  std::string prefix;
  if (query.ends_with("\r\n")) query.remove_suffix(2);  // as a form of type text/plain sends it
  while (!query.empty()) {
    const std::string_view pair = take_until(query, '&');
    const std::string_view name = pair.substr(0, pair.find('='));
    auto value = s3::decode_query(pair.substr(std::min(name.size() + 1, pair.size())));
    if (value && name == "bucket")
      selection.bucket = *std::move(value);
    else if (value && name == "prefix")
      prefix = *std::move(value);
    else if (value == "report" && name == "unreadable")
      selection.reports_unreadable = true;
    else if (value && !value->empty() && (name == "key" || name == "folder"))
      (name == "key" ? selection.keys : selection.prefixes).insert(*std::move(value));
    else
      return make_error(ErrorCode::InvalidArgument,
                        "invalid query: use bucket, prefix, key, folder and unreadable=report");
  }
  if (selection.bucket.empty())
    return make_error(ErrorCode::InvalidArgument, "the bucket is missing");
  if (selection.keys.empty() && selection.prefixes.empty()) selection.prefixes.insert(prefix);
  selection.base = prefix.substr(0, prefix.rfind('/') + 1);
  for (const auto* names : {&selection.keys, &selection.prefixes}) {
    for (const std::string& name : *names) {
      if (!name.starts_with(selection.base))
        return make_error(ErrorCode::InvalidArgument,
                          "every key and folder must start with the prefix");
    }
  }
  return selection;
}

Task<Result<DownloadCheck>> check_download(GatewayAccess access, Selection selection) {
  FolderDownload download{access, std::move(selection)};
  co_return co_await download.check();
}

Task<Result<void>> download_folder(GatewayAccess access, Selection selection) {
  FolderDownload download{access, std::move(selection)};
  Result<void> result = co_await download.run();
  if (result || !access.browser.has_begun()) co_return result;
  telemetry::log_warn("aborted a folder download",
                      {{"by", access.session.identity->arn}, {"error", result.error().detail}});
  access.browser.abort();  // so that the browser cannot mistake the archive for complete
  co_return Result<void>{};
}

}  // namespace predastore::console
