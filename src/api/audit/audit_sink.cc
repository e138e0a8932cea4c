#include "audit/audit_sink.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <cstdio>
#include <system_error>
#include <tuple>
#include <utility>

#include "base/parse.h"
#include "env/no_files.h"
#include "env/run_task.h"
#include "env/system_random.h"
#include "env/text_file.h"
#include "env/thread_pool.h"
#include "outbound/client.h"

namespace predastore::audit {
namespace {

// Opens the file for each batch, so that other tools may rename or delete it at any time.
class AuditFile final : public AuditSink {
 public:
  AuditFile(std::string path, std::uint64_t max_bytes, std::uint32_t old_files)
      : path_(std::move(path)), max_bytes_(max_bytes), old_files_(old_files) {}

  Result<void> write(std::string_view lines) override {
    if (is_full_for(lines.size())) {
      PREDA_CHECK(rotate());
    }
    const int fd = ::open(path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
    if (fd < 0) return failure("open");
    Result<void> written = append(fd, lines);
    if (::close(fd) != 0 && written) return failure("close");
    return written;
  }

 private:
  // Links and devices, such as /dev/stdout, are never renamed.
  bool is_full_for(std::size_t more_bytes) const {
    struct stat status{};
    return ::lstat(path_.c_str(), &status) == 0 && S_ISREG(status.st_mode) && status.st_size > 0 &&
           static_cast<std::uint64_t>(status.st_size) + more_bytes > max_bytes_;
  }

  std::string name_of(std::uint32_t age) const {
    return age == 0 ? path_ : fmt::format("{}.{}", path_, age);
  }

  // Stops at the first unused name, so that retries of a failed rotation delete nothing more.
  Result<void> rotate() const {
    std::uint32_t age = 1;
    while (age < old_files_ && ::access(name_of(age).c_str(), F_OK) == 0) ++age;
    for (; age > 0; --age) {
      if (std::rename(name_of(age - 1).c_str(), name_of(age).c_str()) != 0)
        return failure("rotate");
    }
    return {};
  }

  // A failed write is undone, so that its retry leaves no partial or duplicate lines.
  Result<void> append(int fd, std::string_view lines) const {
    const off_t size_before = ::lseek(fd, 0, SEEK_END);
    while (!lines.empty()) {
      const ssize_t count = ::write(fd, lines.data(), lines.size());
      if (count < 0 && errno == EINTR) continue;
      if (count < 0) {
        Error error = failure("write");
        std::ignore = ::ftruncate(fd, size_before);
        return error;
      }
      lines.remove_prefix(static_cast<std::size_t>(count));
    }
    return {};
  }

  Error failure(std::string_view verb) const {
    return make_error(ErrorCode::Io, fmt::format("failed to {} the audit log {}: {}", verb, path_,
                                                 std::generic_category().message(errno)));
  }

  std::string path_;
  std::uint64_t max_bytes_;
  std::uint32_t old_files_;
};

// Runs a private loop on the caller's thread, because the last lines are sent after the node's
// loops have stopped.
class AuditWebhook final : public AuditSink {
 public:
  Result<void> open(const std::string& url, const std::string& token,
                    AddressFilter allows_address) {
    PREDA_TRY(url_, outbound::parse_url(url));
    request_ = {"POST", url, {{"content-type", "application/x-ndjson"}}};
    if (!token.empty()) request_.headers.add("authorization", "Bearer " + token);
    const Environment env{loop_.executor(), loop_.clock(), random_, files_, blocking_};
    PREDA_TRY(client_, outbound::make_client(
                           env, {.request_timeout = 30s, .allows_address = allows_address}));
    return {};
  }

  Result<void> write(std::string_view lines) override {
    constexpr std::size_t kResponseMaxBytes = 1 << 20;
    request_.body = Buffer::copy_of(lines);
    const auto response = run_until_done(loop_, client_->fetch(request_, kResponseMaxBytes));
    if (!response) return make_error(ErrorCode::Unavailable, response.error().detail);
    const unsigned status = response->status;
    if (status / 100 == 2) return {};
    const bool rejects_lines = status == 400 || status == 413 || status == 422;
    return make_error(rejects_lines ? ErrorCode::InvalidArgument : ErrorCode::Unavailable,
                      fmt::format("the audit webhook returned HTTP status {}{}", status,
                                  client_->proxy_hint(url_)));
  }
  void cancel() override {
    boost::asio::post(loop_.executor(), [this] { client_->stop(); });
  }

 private:
  Loop loop_;
  SystemRandom random_;
  NoFiles files_;
  ThreadPool blocking_{1};
  outbound::Url url_;
  outbound::Request request_;
  std::unique_ptr<outbound::Client> client_;
};

bool is_visible_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7f; });
}

}  // namespace

std::unique_ptr<AuditSink> make_audit_file(std::string path, std::uint64_t max_bytes,
                                           std::uint32_t old_files) {
  return std::make_unique<AuditFile>(std::move(path), max_bytes, old_files);
}

Result<std::unique_ptr<AuditSink>> open_audit_file(std::string path, std::uint64_t max_bytes,
                                                   std::uint32_t old_files) {
  std::unique_ptr<AuditSink> file = make_audit_file(std::move(path), max_bytes, old_files);
  PREDA_CHECK(file->write(""));
  return file;
}

bool is_webhook_url(const std::string& url) {
  return is_visible_ascii(url) && outbound::parse_url(url).has_value();
}

Result<std::string> load_webhook_token(const AuditOptions& options) {
  if (!options.webhook_token.empty() || options.webhook_token_file.empty())
    return options.webhook_token;
  PREDA_TRY(const std::string text, load_text(options.webhook_token_file));
  return std::string{strip(text)};
}

Result<std::unique_ptr<AuditSink>> open_audit_webhook(std::string url, std::string token,
                                                      AddressFilter allows_address) {
  token.erase(token.find_last_not_of(" \t\r\n") + 1);
  if (!is_visible_ascii(token))
    return make_error(ErrorCode::InvalidArgument,
                      "the token of the audit webhook must be ASCII text without white space");
  auto webhook = std::make_unique<AuditWebhook>();
  PREDA_CHECK(webhook->open(url, token, allows_address));
  return std::unique_ptr<AuditSink>{std::move(webhook)};
}

}  // namespace predastore::audit
