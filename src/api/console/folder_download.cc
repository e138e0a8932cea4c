#include "console/folder_download.h"

#include <fmt/format.h>

#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/parse.h"
#include "console/gateway_exchange.h"
#include "console/page_files.h"
#include "console/signing.h"
#include "console/xml_elements.h"
#include "console/zip_writer.h"
#include "s3wire/dates.h"
#include "s3wire/query.h"
#include "telemetry/log.h"

namespace predastore::console {
namespace {

// The keys and the archive's index stay in memory until the end: about 500,000 entries.
constexpr std::size_t kDirectoryMaxBytes = std::size_t{64} << 20;
constexpr std::size_t kDirectoryEntryBytes = 55;  // without the name
constexpr int kThrottledAttemptsMax = 30;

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
};

// A GET whose successful response becomes `entry`, if that is set. Other bodies,
// which are listings and errors, are collected.
class ArchiveRequest final : public GatewayExchange {
 public:
  ArchiveRequest(http::Exchange& connection, http::RequestHead head, const Entry* entry)
      : GatewayExchange(connection, std::move(head), Buffer{}), entry_(entry) {}

  unsigned status() const { return status_; }
  bool is_complete() const { return is_finished_ && !is_aborted_; }
  std::string take_text() { return std::move(text_); }

  Task<Result<void>> respond(http::ResponseHead head, Buffer bytes) override {
    begin(std::move(head), bytes.size());
    BufferChain chain{std::move(bytes)};
    PREDA_CO_CHECK(co_await write(std::move(chain)));
    co_return co_await finish();
  }
  void begin(http::ResponseHead head, std::optional<std::uint64_t> content_length) override {
    status_ = head.status;
    if (status_ != 200 || entry_ == nullptr) return;
    PREDA_ASSERT(content_length.has_value());
    pending_ = {*content_length,
                s3::parse_http_date(head.headers.get("last-modified")).value_or(0)};
  }
  Task<Result<void>> write(BufferChain chain) override {
    if (start_entry()) co_return co_await entry_->archive->write(std::move(chain));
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
    if (is_entry && !has_sent_head_) {
      std::string name = entry_->name;
      if (entry_->is_folder_marker && pending_.size_bytes == 0 &&
          name.find('/') != std::string::npos)
        name.resize(name.rfind('/') + 1);
      entry_->archive->begin_entry(std::move(name), pending_.size_bytes, pending_.modified_s);
    }
    has_sent_head_ = true;
    return is_entry;
  }

  const Entry* entry_;
  EntryHead pending_{};
  unsigned status_ = 0;
  std::string text_;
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
    keys_ = selection_.keys;
    for (const std::string& prefix : selection_.prefixes) {
      PREDA_CO_CHECK(co_await add_folder(prefix));
    }
    std::vector<std::string_view> relative;
    for (const std::string_view key : keys_) relative.push_back(key.substr(selection_.base.size()));
    const std::vector<std::string> names = unique_entry_names(relative);
    auto name = names.begin();
    for (const std::string& key : keys_) {
      PREDA_CO_CHECK(co_await add_object(key, *name));
      ++name;
    }
    co_return co_await archive_.finish();
  }

 private:
  std::string file_name() const {
    const std::string& base = selection_.base;
    const std::string folder = base.substr(0, base.find_last_not_of('/') + 1);
    return (folder.empty() ? selection_.bucket : folder) + ".zip";
  }

  Task<Result<void>> add_folder(std::string prefix) {
    const std::string first_page =
        path_ + "?list-type=2&encoding-type=url&prefix=" + s3::encode_uri(prefix, false);
    for (std::string target = first_page;;) {
      PREDA_CO_TRY(auto body, co_await get(target, prefix, nullptr));
      const std::string page = std::move(body).value_or("");
      for (const std::string& encoded : element_texts(page, "Key")) {
        std::string key = s3::decode_query(encoded).value_or(encoded);
        if (key == selection_.base) continue;  // the marker of the folder itself
        directory_bytes_ += kDirectoryEntryBytes + key.size();
        keys_.insert(std::move(key));
      }
      if (directory_bytes_ > kDirectoryMaxBytes)
        co_return make_error(ErrorCode::InvalidArgument,
                             "the folder has too many objects for one archive");
      const std::string next = element_text(page, "NextContinuationToken");
      if (next.empty()) co_return Result<void>{};
      target = first_page + "&continuation-token=" + s3::encode_uri(next, false);
    }
  }

  Task<Result<void>> add_object(std::string key, std::string name) {
    const std::string target = path_ + "/" + s3::encode_uri(key, true);
    const Entry entry{&archive_, std::move(name), key.ends_with('/')};
    PREDA_CO_TRY(const auto body, co_await get(target, key, &entry));
    if (!body) co_return Result<void>{};
    co_return co_await archive_.end_entry();
  }

  // Returns nullopt for a listed object that has been deleted since.
  Task<Result<std::optional<std::string>>> get(std::string target, std::string key,
                                               const Entry* entry) {
    for (int attempt = 1;; ++attempt) {
      http::RequestHead head{.target = target, .headers = {}};
      for (const http::Header& header : access_.browser.request().headers.entries()) {
        if (is_condition_header(header.name)) head.headers.add(header.name, header.value);
      }
      PREDA_CO_CHECK(
          sign_request(head, access_.session, {access_.region, access_.clock.wall_now()}));
      ArchiveRequest request{access_.browser, std::move(head), entry};
      co_await request.send_to(access_.gateway);
      std::string text = request.take_text();
      if (request.status() == 200 && request.is_complete())
        co_return std::optional{std::move(text)};
      if (entry != nullptr && element_text(text, "Code") == "NoSuchKey" &&
          !selection_.keys.contains(key))
        co_return std::optional<std::string>{};
      if (attempt == kThrottledAttemptsMax || element_text(text, "Code") != "SlowDown")
        co_return read_error(key, request.status(), text);
      co_await sleep_for(access_.clock, 200ms);
    }
  }

  // Policies can test these.
  static bool is_condition_header(std::string_view name) {
    return http::starts_ignoring_case(name, "x-forwarded-") ||
           http::equal_ignoring_case(name, "user-agent") ||
           http::equal_ignoring_case(name, "referer");
  }

  Error read_error(const std::string& key, unsigned status, std::string_view xml) const {
    const std::string message = element_text(xml, "Message");
    ErrorCode code = ErrorCode::Unavailable;
    if (status == 400) code = ErrorCode::InvalidArgument;
    if (status == 403) code = ErrorCode::Unauthorized;
    if (status == 404) code = ErrorCode::NotFound;
    return make_error(code, fmt::format("failed to read {}/{}: {}", selection_.bucket, key,
                                        message.empty() ? "the transfer was aborted" : message));
  }

  GatewayAccess access_;
  Selection selection_;
  std::string path_;
  std::set<std::string> keys_;
  std::size_t directory_bytes_ = 0;
  Archive archive_;
};

}  // namespace

Result<Selection> parse_selection(std::string_view query) {
  Selection selection;
  std::string prefix;
  while (!query.empty()) {
    const std::string_view pair = take_until(query, '&');
    const std::string_view name = pair.substr(0, pair.find('='));
    auto value = s3::decode_query(pair.substr(std::min(name.size() + 1, pair.size())));
    if (value && name == "bucket")
      selection.bucket = *std::move(value);
    else if (value && name == "prefix")
      prefix = *std::move(value);
    else if (value && !value->empty() && (name == "key" || name == "folder"))
      (name == "key" ? selection.keys : selection.prefixes).insert(*std::move(value));
    else
      return make_error(ErrorCode::InvalidArgument,
                        "invalid query: use bucket, prefix, key and folder");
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

Task<Result<void>> download_folder(GatewayAccess access) {
  PREDA_CO_TRY(Selection selection, parse_selection(access.browser.request().query()));
  FolderDownload download{access, std::move(selection)};
  Result<void> result = co_await download.run();
  if (result || !access.browser.has_begun()) co_return result;
  telemetry::log_warn("aborted a folder download",
                      {{"by", access.session.identity->arn}, {"error", result.error().detail}});
  access.browser.abort();  // so that the browser cannot mistake the archive for complete
  co_return Result<void>{};
}

}  // namespace predastore::console
