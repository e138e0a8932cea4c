#include "s3client/transport.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <cstdlib>
#include <mutex>
#include <utility>

#include "env/ca_bundle.h"

namespace predastore::s3client {
namespace {

constexpr long kCleanupTimeoutSeconds = 2;

bool is_transient(CURLcode code) {
  return code != CURLE_PEER_FAILED_VERIFICATION && code != CURLE_SSL_CACERT_BADFILE &&
         code != CURLE_URL_MALFORMAT && code != CURLE_UNSUPPORTED_PROTOCOL;
}

class CurlTransport final : public Transport {
 public:
  explicit CurlTransport(TransportOptions options) : options_(std::move(options)) {}

  Result<Response> send(const HttpRequest& request) override {
    is_cleanup_ = request.ignores_cancel && is_cancelled();
    if (must_abort()) return make_error(ErrorCode::Cancelled, "the request was cancelled");
    if (handle_ == nullptr) handle_.reset(curl_easy_init());
    if (handle_ == nullptr) return make_error(ErrorCode::Internal, "failed to initialize libcurl");
    curl_easy_reset(handle_.get());
    setup_result_ = CURLE_OK;
    body_.clear();
    error_text_[0] = '\0';
    set_connection_options();
    set_tls_options();
    set_request(request);
    if (setup_result_ != CURLE_OK)
      return make_error(ErrorCode::Internal, std::string{"failed to configure libcurl: "} +
                                                 curl_easy_strerror(setup_result_));
    return result_of(curl_easy_perform(handle_.get()));
  }

  void pause(Duration duration) override {
    std::unique_lock lock(mutex_);
    cancelled_.wait_for(lock, duration, [this] { return is_cancelled_; });
  }

  void cancel() override {
    const std::lock_guard lock(mutex_);
    is_cancelled_ = true;
    cancelled_.notify_all();
  }

 private:
  bool is_cancelled() {
    const std::lock_guard lock(mutex_);
    return is_cancelled_;
  }
  bool must_abort() { return !is_cleanup_ && is_cancelled(); }

  template <class Value>
  void set(CURLoption option, Value value) {
    if (setup_result_ == CURLE_OK) setup_result_ = curl_easy_setopt(handle_.get(), option, value);
  }

  void set_connection_options() {
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_PROTOCOLS_STR, "http,https");
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set(CURLOPT_PATH_AS_IS, 1L);  // "." and ".." are valid in keys
    set(CURLOPT_USERAGENT, "predastore");
    set(CURLOPT_CONNECTTIMEOUT, long{options_.connect_timeout.count()});
    set(CURLOPT_LOW_SPEED_LIMIT, 1L);
    set(CURLOPT_LOW_SPEED_TIME, long{options_.stall_timeout.count()});
    set(CURLOPT_TIMEOUT,
        is_cleanup_ ? kCleanupTimeoutSeconds : long{options_.request_timeout.count()});
    if (!options_.uses_proxy) set(CURLOPT_PROXY, "");
    set(CURLOPT_ERRORBUFFER, error_text_.data());
    set(CURLOPT_OPENSOCKETFUNCTION, &open_socket);
    set(CURLOPT_OPENSOCKETDATA, this);
    set(CURLOPT_WRITEFUNCTION, &on_body);
    set(CURLOPT_WRITEDATA, this);
    set(CURLOPT_NOPROGRESS, 0L);
    set(CURLOPT_XFERINFOFUNCTION, &on_progress);
    set(CURLOPT_XFERINFODATA, this);
  }

  void set_tls_options() {
    set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
    if (options_.ca_pem.empty()) {
      if (const auto bundle = find_ca_bundle()) set(CURLOPT_CAINFO, bundle->c_str());
      if (const char* directory = std::getenv("SSL_CERT_DIR")) set(CURLOPT_CAPATH, directory);
      return;
    }
    curl_blob blob{options_.ca_pem.data(), options_.ca_pem.size(), CURL_BLOB_COPY};
    set(CURLOPT_CAINFO_BLOB, &blob);
    set(CURLOPT_CAINFO, static_cast<const char*>(nullptr));
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }

  void set_request(const HttpRequest& request) {
    set(CURLOPT_URL, request.url.c_str());
    set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
    if (request.method == "HEAD") set(CURLOPT_NOBODY, 1L);
    if (request.method == "PUT" || request.method == "POST") {
      set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
      set(CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
    }
    headers_.reset();
    // An empty value suppresses libcurl's default, which is the type of an HTML form.
    if (!request.headers.contains("content-type")) add_header("content-type:");
    for (const auto& [name, value] : request.headers) add_header(name + ": " + value);
    set(CURLOPT_HTTPHEADER, headers_.get());
  }

  void add_header(const std::string& line) {
    curl_slist* const list = curl_slist_append(headers_.get(), line.c_str());
    if (list == nullptr) setup_result_ = CURLE_OUT_OF_MEMORY;
    if (headers_ == nullptr) headers_.reset(list);
  }

  Result<Response> result_of(CURLcode code) {
    if (code == CURLE_ABORTED_BY_CALLBACK)
      return make_error(ErrorCode::Cancelled, "the request was cancelled");
    if (code == CURLE_WRITE_ERROR) return make_error(ErrorCode::Io, "the response is too large");
    long status = 0;
    curl_easy_getinfo(handle_.get(), CURLINFO_RESPONSE_CODE, &status);
    // A server may reject an upload and close the connection. Its response is the real cause.
    if (code != CURLE_OK && status < 400)
      return make_error(is_transient(code) ? ErrorCode::Unavailable : ErrorCode::Io,
                        error_text_[0] != '\0' ? error_text_.data() : curl_easy_strerror(code));
    Response response{static_cast<unsigned>(status), {}, std::exchange(body_, {})};
    for (curl_header* field = curl_easy_nextheader(handle_.get(), CURLH_HEADER, -1, nullptr);
         field != nullptr; field = curl_easy_nextheader(handle_.get(), CURLH_HEADER, -1, field)) {
      std::string name = field->name;
      for (char& c : name) {
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
      }
      response.headers[name] = field->value;
    }
    return response;
  }

  static curl_socket_t open_socket(void* context, curlsocktype, curl_sockaddr* address) {
    if (const auto& allows = static_cast<CurlTransport*>(context)->options_.allows_address) {
      std::array<char, NI_MAXHOST> text{};
      const int failure = ::getnameinfo(&address->addr, address->addrlen, text.data(), NI_MAXHOST,
                                        nullptr, 0, NI_NUMERICHOST);
      if (failure != 0 || !allows(text.data())) return CURL_SOCKET_BAD;
    }
    return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
  }
  static std::size_t on_body(char* data, std::size_t, std::size_t size_bytes, void* context) {
    auto& self = *static_cast<CurlTransport*>(context);
    if (self.body_.size() + size_bytes > self.options_.response_max_bytes) return 0;
    self.body_.append(data, size_bytes);
    return size_bytes;
  }
  static int on_progress(void* context, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return static_cast<CurlTransport*>(context)->must_abort() ? 1 : 0;
  }

  TransportOptions options_;
  std::mutex mutex_;
  std::condition_variable cancelled_;
  bool is_cancelled_ = false;
  bool is_cleanup_ = false;
  CURLcode setup_result_ = CURLE_OK;
  std::string body_;
  std::array<char, CURL_ERROR_SIZE> error_text_{};
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers_{nullptr, &curl_slist_free_all};
  // Last, because it refers to the other members until it is destroyed.
  std::unique_ptr<CURL, void (*)(CURL*)> handle_{nullptr, &curl_easy_cleanup};
};

std::string url_part(CURLU* url, CURLUPart part) {
  char* text = nullptr;
  if (curl_url_get(url, part, &text, 0) != CURLUE_OK) return {};
  std::string copy = text;
  curl_free(text);
  return copy;
}

}  // namespace

Result<Endpoint> parse_endpoint(std::string url) {
  const Error invalid =
      make_error(ErrorCode::InvalidArgument, "the endpoint must be http(s)://HOST[:PORT]");
  while (url.ends_with('/')) url.pop_back();
  if (!url.starts_with("http://") && !url.starts_with("https://")) return invalid;
  Endpoint endpoint{url, url.substr(url.find("//") + 2), false};
  const std::unique_ptr<CURLU, void (*)(CURLU*)> parsed{curl_url(), &curl_url_cleanup};
  if (endpoint.authority.find_first_of("/?#@") != std::string::npos ||
      url.find('\0') != std::string::npos ||
      curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK ||
      url_part(parsed.get(), CURLUPART_PORT) == "0")
    return invalid;
  const std::string host = url_part(parsed.get(), CURLUPART_HOST);
  in_addr address{};
  endpoint.is_loopback =
      host == "localhost" || host == "[::1]" ||
      (host.starts_with("127.") && ::inet_pton(AF_INET, host.c_str(), &address) == 1);
  return endpoint;
}

std::string Response::header(const std::string& name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? std::string{} : found->second;
}

std::unique_ptr<Transport> make_curl_transport(TransportOptions options) {
  return std::make_unique<CurlTransport>(std::move(options));
}

}  // namespace predastore::s3client
