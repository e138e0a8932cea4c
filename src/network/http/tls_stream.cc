#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <boost/asio/ip/address.hpp>
#include <cstring>
#include <memory>
#include <utility>
#include <vector>

#include "env/sync.h"
#include "http/tcp_stream.h"

namespace predastore::http {
namespace asio = boost::asio;
namespace {

constexpr std::size_t kRecordBytes = std::size_t{16} * 1024;  // the most that TLS puts into one
// So much is encrypted before it is sent, and received before it is decrypted: one system call for
// several records.
constexpr std::size_t kSealedBytes = 4 * kRecordBytes;
constexpr std::size_t kReceivedBytes = 4 * kRecordBytes;
constexpr std::size_t kBulkBytes = 16 * kRecordBytes;  // replaces both in large reads and writes
// Who waits for a peer that may stay silent holds no more than this.
constexpr std::size_t kFirstReceivedBytes = std::size_t{4} * 1024;
// For answers that TLS gives by itself.
constexpr Duration kAnswerIdle = 10s;

template <auto Free>
struct FreedBy {
  template <class T>
  void operator()(T* object) const {
    Free(object);
  }
};
using Ssl = std::unique_ptr<SSL, FreedBy<SSL_free>>;
using Certificate = std::unique_ptr<X509, FreedBy<X509_free>>;
using Bio = std::unique_ptr<BIO, FreedBy<BIO_free>>;

// What OpenSSL reads from and writes to in place of a socket.
struct TlsMemory {
  Buffer received;  // what is not decrypted yet
  std::vector<std::byte> sealed;

  static int read(BIO* bio, char* into, int size) {
    auto& memory = *static_cast<TlsMemory*>(BIO_get_data(bio));
    BIO_clear_retry_flags(bio);
    if (memory.received.empty()) {
      BIO_set_retry_read(bio);
      return -1;
    }
    const std::size_t count = std::min(static_cast<std::size_t>(size), memory.received.size());
    std::memcpy(into, memory.received.data(), count);
    memory.received = count < memory.received.size() ? memory.received.slice(count) : Buffer{};
    return static_cast<int>(count);
  }
  static int write(BIO* bio, const char* from, int size) {
    auto& memory = *static_cast<TlsMemory*>(BIO_get_data(bio));
    const auto* bytes = reinterpret_cast<const std::byte*>(from);
    memory.sealed.insert(memory.sealed.end(), bytes, bytes + size);
    return size;
  }
  static long control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

  // One for reading and writing; `memory` outlives it.
  static BIO* make_bio(TlsMemory& memory) {
    static BIO_METHOD* const method = [] {
      BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "memory");
      PREDA_ASSERT(made != nullptr);
      BIO_meth_set_read(made, read);
      BIO_meth_set_write(made, write);
      BIO_meth_set_ctrl(made, control);
      return made;
    }();
    BIO* bio = BIO_new(method);
    PREDA_ASSERT(bio != nullptr);
    BIO_set_data(bio, &memory);
    BIO_set_init(bio, 1);
    return bio;
  }
};

Error tls_failure() {
  const unsigned long code = ERR_peek_last_error();
  const char* reason = code == 0 ? nullptr : ERR_reason_error_string(code);
  return make_error(
      ErrorCode::Unauthorized,
      std::string("TLS: ") + (reason == nullptr ? "the peer aborted the connection" : reason));
}

// No TLS record starts with a letter. OpenSSL itself recognizes only some methods.
bool starts_with_method(const Buffer& received) {
  const char first = received.text().front();
  return first >= 'A' && first <= 'Z';
}

class TlsStream final : public TcpStream {
 public:
  TlsStream(Clock& clock, TcpSocket socket, TlsContext context)
      : TcpStream(clock, std::move(socket)),
        context_(std::move(context)),
        ssl_(SSL_new(context_->native_handle())),
        sent_(clock) {
    PREDA_ASSERT(ssl_ != nullptr);
    BIO* bio = TlsMemory::make_bio(memory_);
    SSL_set_bio(ssl_.get(), bio, bio);
  }
  SSL* ssl() { return ssl_.get(); }

  Task<Result<void>> handshake(Instant deadline) override {
    for (bool is_first = true;; is_first = false) {
      ERR_clear_error();
      const int done = SSL_do_handshake(ssl_.get());
      const int reason = done == 1 ? SSL_ERROR_NONE : SSL_get_error(ssl_.get(), done);
      const Error error = done == 1 ? Error{} : tls_failure();
      // The peer hears of a failure as well.
      const Result<void> sent = co_await flush(kAnswerIdle);
      if (reason == SSL_ERROR_NONE) co_return sent;
      if (reason != SSL_ERROR_WANT_READ) co_return error;
      PREDA_CO_CHECK(sent);
      PREDA_CO_CHECK(co_await fill(kReceivedBytes, deadline));
      is_plain_ =
          is_first && SSL_is_server(ssl_.get()) == 1 && starts_with_method(memory_.received);
      if (is_plain_) co_return make_error(ErrorCode::Unsupported, "the client sent plain HTTP");
    }
  }

  Task<Result<std::size_t>> read_some(MutableByteSpan into, Instant deadline) override {
    if (is_plain_) co_return co_await receive(into, deadline);
    for (;;) {
      if (is_closed()) co_return ErrorCode::Cancelled;
      const Result<std::size_t> opened = open(into);
      if (!memory_.sealed.empty()) {
        PREDA_CO_CHECK(co_await flush(kAnswerIdle));
      }
      if (!opened || *opened > 0 || has_ended_) co_return opened;
      const std::size_t max_bytes = std::clamp(into.size(), kReceivedBytes, kBulkBytes);
      PREDA_CO_CHECK(co_await fill(max_bytes, deadline));
    }
  }

  Task<Result<void>> write(BufferChain chain, Duration idle) override {
    const std::size_t step_bytes = prepare_write(chain.size()) ? kBulkBytes : kSealedBytes;
    std::vector<ByteSpan> pieces;
    pieces.reserve(chain.buffers().size());
    for (const Buffer& buffer : chain.buffers()) pieces.push_back(buffer.bytes());
    std::span<ByteSpan> rest{pieces};
    while (!rest.empty()) {
      if (is_closed()) co_return ErrorCode::Cancelled;
      PREDA_CO_CHECK(seal(rest, step_bytes));
      PREDA_CO_CHECK(co_await flush(idle));
    }
    co_return Result<void>{};
  }

  std::string peer_certificate_pem() const override {
    std::string pem;
    const Certificate certificate{SSL_get1_peer_certificate(ssl_.get())};
    const Bio bio{BIO_new(BIO_s_mem())};
    if (certificate == nullptr || PEM_write_bio_X509(bio.get(), certificate.get()) != 1) return pem;
    char* data = nullptr;
    const long size = BIO_get_mem_data(bio.get(), &data);
    pem.assign(data, static_cast<std::size_t>(size));
    return pem;
  }
  TlsSession tls_session() const override {
    return {SSL_get_version(ssl_.get()), SSL_get_cipher_name(ssl_.get())};
  }

 private:
  // Decrypts what has come; 0 when more is needed, or when the peer has ended its side.
  Result<std::size_t> open(MutableByteSpan into) {
    std::size_t opened = 0;
    while (opened < into.size()) {
      std::size_t count = 0;
      ERR_clear_error();
      const int done = SSL_read_ex(ssl_.get(), into.data() + opened, into.size() - opened, &count);
      if (done != 1) {
        const int reason = SSL_get_error(ssl_.get(), done);
        has_ended_ = reason == SSL_ERROR_ZERO_RETURN;
        // What was read before goes first; the next call comes to the same failure.
        if (has_ended_ || reason == SSL_ERROR_WANT_READ || opened > 0) break;
        return tls_failure();
      }
      opened += count;
    }
    return opened;
  }

  // Returns when bytes of the peer are there.
  Task<Result<void>> fill(std::size_t max_bytes, Instant deadline) {
    if (std::exchange(is_more_likely_, false)) {
      MutableBuffer received(max_bytes);
      const std::size_t count = receive_at_once(received.bytes());
      if (count > 0) {
        is_more_likely_ = true;
        memory_.received = std::move(received).freeze(count);
        co_return Result<void>{};
      }
    }
    MutableBuffer received(kFirstReceivedBytes);
    PREDA_CO_TRY(const std::size_t count, co_await receive(received.bytes(), deadline));
    // Someone may have cut the stream: only TLS itself can say that it ends.
    if (count == 0) co_return make_error(ErrorCode::Unavailable, "connection: stream truncated");
    is_more_likely_ = count == received.size();
    memory_.received = std::move(received).freeze(count);
    co_return Result<void>{};
  }

  // Encrypts some of `rest` and takes it off.
  Result<void> seal(std::span<ByteSpan>& rest, std::size_t max_bytes) {
    if (is_plain_) {
      for (const ByteSpan piece : std::exchange(rest, {}))
        memory_.sealed.insert(memory_.sealed.end(), piece.begin(), piece.end());
      return {};
    }
    std::size_t size = 0;
    for (const ByteSpan piece : rest) size += piece.size();
    size = std::min(size, max_bytes);
    memory_.sealed.reserve(memory_.sealed.size() + size + size / 64 + 512);
    std::array<std::byte, kRecordBytes> gathered;
    for (std::size_t sealed = 0; sealed < size;) {
      ByteSpan next = rest.front().first(std::min(rest.front().size(), size - sealed));
      if (next.size() < kRecordBytes && rest.size() > 1) {
        next = gather(rest, MutableByteSpan{gathered}.first(std::min(kRecordBytes, size - sealed)));
      } else {
        rest.front() = rest.front().subspan(next.size());
        if (rest.front().empty()) rest = rest.subspan(1);
      }
      ERR_clear_error();
      std::size_t written = 0;
      if (SSL_write_ex(ssl_.get(), next.data(), next.size(), &written) != 1) return tls_failure();
      PREDA_ASSERT(written == next.size());
      sealed += next.size();
    }
    return {};
  }

  // Small pieces go into one record: the head of a response and the object after it.
  static ByteSpan gather(std::span<ByteSpan>& rest, MutableByteSpan into) {
    std::size_t size = 0;
    while (!rest.empty() && size < into.size()) {
      ByteSpan& piece = rest.front();
      const std::size_t count = std::min(piece.size(), into.size() - size);
      std::memcpy(into.data() + size, piece.data(), count);
      size += count;
      piece = piece.subspan(count);
      if (piece.empty()) rest = rest.subspan(1);
    }
    return into.first(size);
  }

  // Sends all that is encrypted. A read sends too, when TLS has something to answer; records must
  // not overtake each other.
  Task<Result<void>> flush(Duration idle) {
    while (is_sending_) co_await sent_.wait();
    while (!memory_.sealed.empty()) {
      is_sending_ = true;
      const std::vector<std::byte> sealed = std::exchange(memory_.sealed, {});
      std::array<asio::const_buffer, 1> piece{asio::const_buffer{sealed.data(), sealed.size()}};
      const Result<void> sent = co_await send(Pieces{piece}, idle);
      is_sending_ = false;
      sent_.notify_all();
      PREDA_CO_CHECK(sent);
    }
    co_return Result<void>{};
  }

  TlsContext context_;
  TlsMemory memory_;
  Ssl ssl_;
  bool has_ended_ = false;       // the peer has said so
  bool is_more_likely_ = false;  // the last bytes filled their buffer
  bool is_sending_ = false;
  bool is_plain_ = false;  // see ByteStream::handshake
  Signal sent_;
};

}  // namespace

std::unique_ptr<ByteStream> make_tls_server_stream(Clock& clock, TcpSocket socket,
                                                   TlsContext context) {
  auto stream = std::make_unique<TlsStream>(clock, std::move(socket), std::move(context));
  SSL_set_accept_state(stream->ssl());
  return stream;
}

std::unique_ptr<ByteStream> make_tls_client_stream(Clock& clock, TcpSocket socket,
                                                   TlsContext context,
                                                   const TlsClientOptions& options) {
  auto stream = std::make_unique<TlsStream>(clock, std::move(socket), std::move(context));
  SSL* const ssl = stream->ssl();
  SSL_set_connect_state(ssl);
  const std::string& name = options.server_name;
  boost::system::error_code not_an_address;
  asio::ip::make_address(name, not_an_address);
  const bool is_address = !not_an_address;  // which is no server name for SNI
  if (!is_address) SSL_set_tlsext_host_name(ssl, name.c_str());
  if (options.verify_name) {
    if (is_address) {
      X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), name.c_str());
    } else {
      SSL_set1_host(ssl, name.c_str());
    }
  }
  return stream;
}

}  // namespace predastore::http
