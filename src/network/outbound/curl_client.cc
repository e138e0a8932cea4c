#include <fmt/format.h>
#include <netdb.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <boost/asio/ssl/context.hpp>
#include <cstdlib>
#include <system_error>
#include <utility>

#include "env/sync.h"
#include "outbound/client.h"
#include "outbound/curl_multi.h"

namespace predastore::outbound {
namespace {

constexpr std::size_t kReadMaxBytes = 1 << 20;
constexpr long kReceiveBufferBytes = 128 * 1024;
constexpr long kIdleConnectionMaxSeconds = 15;  // AWS closes idle connections after about 20 s
// Each entry of an object's user metadata is a header field.
constexpr http::HeadLimits kResponseHeadLimits{.size_max_bytes = 256 * 1024, .count_max = 4096};

Error cancelled() { return make_error(ErrorCode::Cancelled, "the request was cancelled"); }

bool is_valid_field(std::string_view line) {
  http::ResponseHead head;
  return !http::parse_response_head(fmt::format("HTTP/1.1 200\r\n{}\r\n\r\n", line),
                                    kResponseHeadLimits, head);
}

// libcurl also reads no_proxy, but misses "*.NAME", and in some versions IPv6 networks.
bool may_use_proxy(const Options& options, const Url& url) {
  if (!options.uses_proxy || url.is_loopback || url.server.host.ends_with(".localhost"))
    return false;
  for (const char* name : {"no_proxy", "NO_PROXY"}) {
    const char* const list = std::getenv(name);
    if (list != nullptr && *list != '\0') return !matches_no_proxy(list, url);
  }
  return true;
}

// libcurl reads the variables in this order. It does not report whether no_proxy has matched.
std::string describe_proxy(const Options& options, const Url& url) {
  if (!may_use_proxy(options, url)) return {};
  for (const char* name : {url.is_https ? "https_proxy" : "http_proxy",
                           url.is_https ? "HTTPS_PROXY" : "http_proxy", "all_proxy", "ALL_PROXY"}) {
    const char* const value = std::getenv(name);
    if (value == nullptr || *value == '\0') continue;
    const std::unique_ptr<CURLU, void (*)(CURLU*)> parsed{curl_url(), curl_url_cleanup};
    const std::string_view proxy = value;
    const unsigned flags =
        CURLU_GUESS_SCHEME | (proxy.starts_with("socks") ? CURLU_NON_SUPPORT_SCHEME : 0U);
    const bool is_valid = curl_url_set(parsed.get(), CURLUPART_URL, value, flags) == CURLUE_OK;
    return fmt::format(
        " (the node uses the proxy {} from {}, unless no_proxy lists {}{})",
        proxy.substr(proxy.rfind('@') + 1), name, url.server.host,
        is_valid ? "" : "; its URL is invalid: check the scheme, and percent-encode the password");
  }
  return {};
}

// One request, and the body of its response.
class CurlTransfer final : public Body, private CurlMulti::Transfer {
 public:
  CurlTransfer(Clock& clock, std::shared_ptr<CurlMulti> multi, const Options& options, Url url)
      : clock_(clock),
        multi_(std::move(multi)),
        options_(options),
        url_(std::move(url)),
        deadline_(options.request_timeout ? clock.now() + *options.request_timeout : kNever),
        changed_(clock) {}
  ~CurlTransfer() override {
    multi_->remove(easy_);
    curl_easy_cleanup(easy_);
    curl_slist_free_all(header_lines_);
  }

  Task<Result<http::ResponseHead>> start(const Request& request, http::TlsContext system_cas) {
    system_cas_ = std::move(system_cas);
    set_connection_options();
    set_request(request);
    if (!url_.ip_address.empty() && !admit(url_.ip_address)) on_done(CURLE_COULDNT_CONNECT);
    if (!outcome_ && unread_upload_bytes_ > 0) co_await read_upload(request.upload.body);
    if (!outcome_) multi_->add(easy_, *this);
    co_await wait();
    while (needs_upload_piece()) {
      co_await read_upload(request.upload.body);
      if (!is_awaited()) break;
      multi_->unpause(easy_);
      co_await wait();
    }
    if (!has_head_) co_return outcome_->error();
    co_return std::move(head_);
  }

  Task<Result<Buffer>> read(std::size_t max_bytes) override {
    PREDA_ASSERT(max_bytes > 0);
    if (is_cancelled_) co_return cancelled();
    const bool is_complete = outcome_ && outcome_->has_value();
    if (is_complete && surplus_.size() <= max_bytes)
      co_return Buffer::take(std::exchange(surplus_, {}));
    curl_off_t length = -1;
    curl_easy_getinfo(easy_, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    if (length > 0) max_bytes = std::min(max_bytes, static_cast<std::size_t>(length));
    MutableBuffer piece(std::min(max_bytes, kReadMaxBytes));
    unfilled_ = piece.bytes();
    surplus_.erase(0, fill(surplus_));
    if (is_awaited() && std::exchange(is_paused_, false)) curl_easy_pause(easy_, CURLPAUSE_CONT);
    multi_->resume(*this);
    co_await wait();
    const std::size_t size_bytes = piece.size() - std::exchange(unfilled_, {}).size();
    if (size_bytes == 0 && !outcome_->has_value()) co_return outcome_->error();
    co_return std::move(piece).freeze(size_bytes);
  }

 private:
  bool is_awaited() const override { return !outcome_ && (!has_head_ || !unfilled_.empty()); }

  bool needs_upload_piece() const { return is_upload_paused_ && !has_head_ && !outcome_; }

  Task<void> read_upload(Body* body) {
    const std::size_t max_bytes = std::min<std::uint64_t>(unread_upload_bytes_, kReadMaxBytes);
    Result<Buffer> piece = co_await body->read(max_bytes);
    if (piece && piece->empty())
      piece = make_error(ErrorCode::InvalidArgument, "the body is shorter than its length");
    is_upload_paused_ = false;
    if (piece) {
      upload_ = *std::move(piece);
      unread_upload_bytes_ -= upload_.size();
    } else if (!outcome_) {
      outcome_ = piece.error();
    }
  }

  // Takes at least one turn of the loop, so that a fast server cannot monopolize it.
  Task<void> wait() {
    active_at = clock_.now();
    if (!is_awaited()) co_await changed_.wait_until(active_at);
    while (is_awaited() && !needs_upload_piece()) {
      const Instant limit = std::min(deadline_, active_at + options_.idle_timeout);
      if (clock_.now() >= limit) fail(ErrorCode::TimedOut, "timed out");
      co_await changed_.wait_until(limit);
    }
  }

  template <class Value>
  void set(CURLoption option, Value value) {
    if (const CURLcode code = curl_easy_setopt(easy_, option, value); code != CURLE_OK)
      fail(ErrorCode::Internal,
           fmt::format("failed to configure libcurl: {}", curl_easy_strerror(code)));
  }

  void set_connection_options() {
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_QUICK_EXIT, 1L);  // or a cancelled request blocks until its DNS lookup ends
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set(CURLOPT_CONNECTTIMEOUT_MS, long{options_.connect_timeout / 1ms});
    set(CURLOPT_MAXAGE_CONN, kIdleConnectionMaxSeconds);
    if (!may_use_proxy(options_, url_)) set(CURLOPT_PROXY, "");
    set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    set(CURLOPT_ERRORBUFFER, error_text_.data());
    set(CURLOPT_OPENSOCKETFUNCTION, &open_socket);
    set(CURLOPT_HEADERFUNCTION, &on_header);
    set(CURLOPT_WRITEFUNCTION, &on_body);
    for (const CURLoption data : {CURLOPT_OPENSOCKETDATA, CURLOPT_HEADERDATA, CURLOPT_WRITEDATA})
      set(data, this);
    set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
    set(CURLOPT_SSL_VERIFYPEER, options_.verifies_server ? 1L : 0L);
    set(CURLOPT_SSL_VERIFYHOST, options_.verifies_server ? 2L : 0L);
    set(CURLOPT_CAINFO, static_cast<const char*>(nullptr));
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    set(CURLOPT_SSL_CTX_FUNCTION, &on_handshake);
    set(CURLOPT_SSL_CTX_DATA, this);
    set_pem(CURLOPT_CAINFO_BLOB, options_.ca_pem);
    set_pem(CURLOPT_SSLCERT_BLOB, options_.client_cert_pem);
    set_pem(CURLOPT_SSLKEY_BLOB, options_.client_key_pem);
  }

  void set_pem(CURLoption option, std::string pem) {
    if (pem.empty()) return;
    curl_blob blob{pem.data(), pem.size(), CURL_BLOB_COPY};
    set(option, &blob);
  }

  void set_request(const Request& request) {
    // libcurl would send line breaks in a header as they are.
    if (const auto valid = http::format_request_head({request.method, "/", 1, request.headers});
        !valid)
      outcome_ = valid.error();
    set(CURLOPT_URL, request.url.c_str());
    set(CURLOPT_PATH_AS_IS, 1L);  // "." and ".." are valid in keys
    set(CURLOPT_USERAGENT, "predastore");
    set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
    if (request.method == "GET") set(CURLOPT_BUFFERSIZE, kReceiveBufferBytes);
    if (request.method == "HEAD") set(CURLOPT_NOBODY, 1L);
    if (request.method == "PUT" || request.method == "POST") {
      set_body(request);
      // Proxies may reject or ignore the 100-continue that libcurl would request above 1 MiB.
      add_header("expect:");
      // Suppresses libcurl's default, which is the type of an HTML form.
      if (request.headers.find("content-type") == nullptr) add_header("content-type:");
    }
    for (const auto& [name, value] : request.headers.entries())
      add_header(value.empty() ? name + ";" : name + ": " + value);
    set(CURLOPT_HTTPHEADER, header_lines_);
    if (request.is_repeatable && request.upload.body == nullptr) return;
    set(CURLOPT_PREREQFUNCTION, &on_attempt);
    set(CURLOPT_PREREQDATA, this);
  }

  void set_body(const Request& request) {
    upload_ = request.body;
    unread_upload_bytes_ = request.upload.size_bytes;
    const std::uint64_t size_bytes = upload_.size() + unread_upload_bytes_;
    has_upload_ = size_bytes > 0;
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(size_bytes));
    if (unread_upload_bytes_ == 0)
      return set(CURLOPT_POSTFIELDS, upload_.empty() ? "" : upload_.text().data());
    set(CURLOPT_POST, 1L);
    set(CURLOPT_READFUNCTION, &on_upload);
    set(CURLOPT_READDATA, this);
  }

  static int on_attempt(void* context, char*, char*, int, int) {
    auto& self = *static_cast<CurlTransfer*>(context);
    self.is_repeat_ = std::exchange(self.was_sent_, true);
    return self.is_repeat_ ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
  }

  static std::size_t on_upload(char* data, std::size_t, std::size_t max_bytes, void* context) {
    auto& self = *static_cast<CurlTransfer*>(context);
    if (self.upload_.empty() && self.unread_upload_bytes_ > 0) {
      self.is_upload_paused_ = true;
      self.changed_.notify_all();
      return CURL_READFUNC_PAUSE;
    }
    const std::size_t size_bytes = self.upload_.text().copy(data, max_bytes);
    self.upload_ = self.upload_.slice(size_bytes);
    return size_bytes;
  }

  void add_header(const std::string& line) {
    header_lines_ = curl_slist_append(header_lines_, line.c_str());
    PREDA_ASSERT(header_lines_ != nullptr);
  }

  static CURLcode on_handshake(CURL*, void* tls_context, void* context) {
    auto& self = *static_cast<CurlTransfer*>(context);
    self.has_started_tls_ = true;
    if (self.system_cas_ == nullptr) return CURLE_OK;
    auto* const tls = static_cast<SSL_CTX*>(tls_context);
    X509_STORE* const store = SSL_CTX_get_cert_store(self.system_cas_->native_handle());
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(tls), X509_V_FLAG_PARTIAL_CHAIN);  // as libcurl
    return SSL_CTX_set1_verify_cert_store(tls, store) == 1 ? CURLE_OK : CURLE_SSL_CACERT_BADFILE;
  }

  bool admit(std::string_view address) {
    if (!options_.allows_address || options_.allows_address(address)) return true;
    forbidden_address_ = address;
    return false;
  }

  static curl_socket_t open_socket(void* context, curlsocktype, curl_sockaddr* address) {
    std::array<char, NI_MAXHOST> text{};
    const int failure = ::getnameinfo(&address->addr, address->addrlen, text.data(), NI_MAXHOST,
                                      nullptr, 0, NI_NUMERICHOST);
    if (failure != 0 || !static_cast<CurlTransfer*>(context)->admit(text.data()))
      return CURL_SOCKET_BAD;
    return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
  }

  static std::size_t on_header(char* data, std::size_t, std::size_t size_bytes, void* context) {
    auto& self = *static_cast<CurlTransfer*>(context);
    if (!self.has_head_) self.add_head_line({data, size_bytes});  // not a trailer
    return self.outcome_ ? 0 : size_bytes;
  }

  void add_head_line(std::string_view line) {
    received_bytes += line.size();
    if (received_bytes > kResponseHeadLimits.size_max_bytes)
      return fail(ErrorCode::Unsupported, "the response headers are too large");
    line = line.substr(0, line.find_last_not_of("\r\n") + 1);
    const bool is_field = !head_text_.empty() && !line.empty();
    if (is_field && options_.skips_invalid_headers && !is_valid_field(line)) return;
    head_text_.append(line).append("\r\n");
    if (!line.empty()) return;
    head_ = {};
    if (auto bad =
            http::parse_response_head(std::exchange(head_text_, {}), kResponseHeadLimits, head_))
      return fail(ErrorCode::Unsupported, bad->reason);
    has_head_ = head_.status >= 200;
    is_upload_rejected_ = head_.status >= 400 && has_upload_;
    changed_.notify_all();
  }

  static std::size_t on_body(char* data, std::size_t, std::size_t size_bytes, void* context) {
    auto& self = *static_cast<CurlTransfer*>(context);
    if (!self.has_head_) return 0;  // after status 101
    // libcurl's timers can make it read a socket that is not being served.
    self.is_paused_ = self.surplus_.size() > kReadMaxBytes;
    if (self.is_paused_) return CURL_WRITEFUNC_PAUSE;
    const std::string_view bytes{data, size_bytes};
    self.received_bytes += size_bytes;
    self.surplus_.append(bytes.substr(self.fill(bytes)));
    if (self.unfilled_.empty()) self.changed_.notify_all();
    return size_bytes;
  }

  std::size_t fill(std::string_view bytes) {
    const std::size_t size_bytes = std::min(bytes.size(), unfilled_.size());
    std::copy_n(as_bytes(bytes).data(), size_bytes, unfilled_.data());
    unfilled_ = unfilled_.subspan(size_bytes);
    return size_bytes;
  }

  void on_done(CURLcode code) override {
    changed_.notify_all();
    if (is_repeat_ || code == CURLE_SEND_FAIL_REWIND) code = CURLE_GOT_NOTHING;
    if (code == CURLE_ABORTED_BY_CALLBACK) is_cancelled_ = true;
    if (is_cancelled_) outcome_ = cancelled();
    // A server may reject an upload and close the connection. Its response is the real cause.
    if (!outcome_ && has_head_ && (code == CURLE_OK || is_upload_rejected_)) outcome_.emplace();
    if (outcome_) return;
    const Error error = error_of(code);
    fail(error.code, error.detail);
  }

  Error error_of(CURLcode code) const {
    const std::string text = error_text_[0] != '\0' ? error_text_.data() : curl_easy_strerror(code);
    const auto unreachable = [this](const std::string& cause) {
      return make_error(
          ErrorCode::Unavailable,
          fmt::format("cannot connect to {} port {}{}: {}", url_.server.host, url_.server.port,
                      describe_proxy(options_, url_).empty() ? "" : " or the proxy", cause));
    };
    long tunnel_status = 0;
    long os_error = 0;
    curl_easy_getinfo(easy_, CURLINFO_HTTP_CONNECTCODE, &tunnel_status);
    curl_easy_getinfo(easy_, CURLINFO_OS_ERRNO, &os_error);
    if (tunnel_status >= 300)
      return unreachable(fmt::format("the proxy returned HTTP status {}", tunnel_status));
    switch (code) {
      case CURLE_COULDNT_RESOLVE_HOST:
      case CURLE_COULDNT_RESOLVE_PROXY:
      case CURLE_COULDNT_CONNECT:  // `text` may quote an invalid proxy URL with its password
        if (os_error != 0)
          return unreachable(std::generic_category().message(static_cast<int>(os_error)));
        if (forbidden_address_.empty()) return unreachable(curl_easy_strerror(code));
        return unreachable(fmt::format("the address {} is not allowed", forbidden_address_));
      case CURLE_OPERATION_TIMEDOUT:
        if (!has_started_tls_) return unreachable("timed out");
        return make_error(ErrorCode::TimedOut, "the TLS handshake timed out");
      case CURLE_FAILED_INIT: return unreachable("the node is out of file descriptors or memory");
      case CURLE_PEER_FAILED_VERIFICATION:
        return make_error(ErrorCode::Unauthorized, "TLS: certificate verify failed: " + text);
      case CURLE_URL_MALFORMAT: return make_error(ErrorCode::InvalidArgument, text);
      case CURLE_UNSUPPORTED_PROTOCOL:
      case CURLE_WEIRD_SERVER_REPLY:
        return make_error(ErrorCode::Unsupported, "the response is not valid HTTP");
      case CURLE_OK:
      case CURLE_GOT_NOTHING: return make_error(ErrorCode::Io, "the server closed the connection");
      default:  // libcurl has no code for a server without TLS
        if (text.find("wrong version number") == text.npos) return make_error(ErrorCode::Io, text);
        return make_error(ErrorCode::Unsupported, "TLS: wrong version number");
    }
  }

  void fail(ErrorCode code, const std::string& text) {
    if (!outcome_) outcome_ = make_error(code, text + describe_proxy(options_, url_));
    changed_.notify_all();
  }

  Clock& clock_;
  std::shared_ptr<CurlMulti> multi_;  // a stopped loop may destroy the client first
  const Options& options_;
  const Url url_;
  const Instant deadline_;
  Signal changed_;
  CURL* const easy_ = curl_easy_init();
  curl_slist* header_lines_ = nullptr;
  http::TlsContext system_cas_;
  Buffer upload_;  // the body, or what is left of the latest piece of its stream
  std::uint64_t unread_upload_bytes_ = 0;
  std::array<char, CURL_ERROR_SIZE> error_text_{};
  std::string forbidden_address_;
  std::string head_text_;
  http::ResponseHead head_;
  bool has_started_tls_ = false;
  bool has_head_ = false;
  bool was_sent_ = false;
  bool is_repeat_ = false;
  bool has_upload_ = false;
  bool is_upload_paused_ = false;
  bool is_upload_rejected_ = false;
  bool is_cancelled_ = false;
  bool is_paused_ = false;
  MutableByteSpan unfilled_;  // of the piece that read() waits for
  std::string surplus_;       // received, but not yet requested
  std::optional<Result<void>> outcome_;
};

class CurlClient final : public Client {
 public:
  CurlClient(Environment env, Options options) : env_(env), options_(std::move(options)) {}

  Task<Result<Response>> send(Request request) override {
    PREDA_CO_TRY(const Url url, parse_url(request.url));
    auto transfer = std::make_unique<CurlTransfer>(env_.clock, multi_, options_, url);
    if (url.is_https && options_.ca_pem.empty() && system_cas_ == nullptr) {
      PREDA_CO_CHECK(co_await load_system_cas());
    }
    if (is_stopped_) co_return cancelled();
    Result<http::ResponseHead> head = co_await transfer->start(request, system_cas_);
    // The operator may install the missing CA before the next attempt.
    if (!head && head.error().code == ErrorCode::Unauthorized) system_cas_.reset();
    if (!head) co_return head.error();
    Response response{head->status, std::move(head->headers), std::move(transfer)};
    co_return response;
  }

  void stop() override {
    is_stopped_ = true;
    multi_->abort_all();
  }

  std::string proxy_hint(const Url& url) const override { return describe_proxy(options_, url); }

 private:
  // libcurl would parse the system's bundle on the loop, for each connection.
  Task<Result<void>> load_system_cas() {
    PREDA_CO_CHECK(co_await loading_.acquire(1, kNever));
    const SemaphoreHold hold{loading_, 1};
    if (system_cas_ != nullptr) co_return Result<void>{};
    const auto load = +[] { return http::make_client_context({}); };
    PREDA_CO_TRY(system_cas_, co_await run_blocking(env_.blocking, load));
    co_return Result<void>{};
  }

  Environment env_;
  Options options_;
  std::shared_ptr<CurlMulti> multi_ = std::make_shared<CurlMulti>(env_, options_.connections_max);
  Semaphore loading_{env_.clock, 1};
  http::TlsContext system_cas_;
  bool is_stopped_ = false;
};

}  // namespace

Result<std::unique_ptr<Client>> make_client(Environment env, Options options) {
  if (env.external_network != nullptr)
    return env.external_network->make_client(env, std::move(options));
  static const CURLcode kInitialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  if (kInitialized != CURLE_OK)
    return make_error(ErrorCode::Internal, "failed to initialize libcurl");
  if (!options.ca_pem.empty() || !options.client_cert_pem.empty()) {
    http::TlsClientOptions tls;
    // Only validates. Any certificate as the CA avoids parsing the system's bundle on the loop.
    tls.ca_pem = options.ca_pem.empty() ? options.client_cert_pem : options.ca_pem;
    tls.identity = {options.client_cert_pem, options.client_key_pem};
    PREDA_CHECK(http::make_client_context(tls));
  }
  return std::unique_ptr<Client>{std::make_unique<CurlClient>(env, std::move(options))};
}

}  // namespace predastore::outbound
