#include <array>
#include <memory>
#include <string>
#include <utility>

#include "http/testing/test_support.h"

namespace predastore::http::testing {
namespace {

// What a client of TLS sends and gets, byte for byte.
class TlsStreamTest : public ServerTest {
 protected:
  void SetUp() override {
    auto made = crypto::CertificateAuthority::create(ClusterId{});
    ASSERT_TRUE(made);
    authority_ = std::make_unique<crypto::CertificateAuthority>(*std::move(made));
    ServerOptions options;
    options.tls.emplace();
    options.tls->certificate = *authority_->issue(NodeId{1}, {"localhost"});
    start(std::move(options));
  }

  TcpSocket open_socket() {
    TcpSocket socket(host.loop.executor());
    boost::system::error_code error;
    socket.connect({boost::asio::ip::make_address("127.0.0.1"), server->port()}, error);
    EXPECT_FALSE(error) << error.message();
    return socket;
  }
  std::unique_ptr<ByteStream> connect() {
    TlsClientOptions options;
    options.ca_pem = authority_->cert_pem();
    options.server_name = "localhost";
    auto stream = make_tls_client_stream(host.loop.clock(), open_socket(),
                                         *make_client_context(options), options);
    EXPECT_TRUE(run(stream->handshake(soon())));
    return stream;
  }
  Instant soon() { return host.loop.clock().now() + 60s; }

  // Sends the pieces as they are, and reads `size` bytes in pieces of `read_bytes`.
  std::string exchange(ByteStream& stream, const std::vector<std::string>& pieces, std::size_t size,
                       std::size_t read_bytes) {
    BufferChain chain;
    for (const std::string& piece : pieces) chain.append(Buffer::copy_of(piece));
    EXPECT_TRUE(run(stream.write(std::move(chain), 60s)));
    std::string received;
    while (received.size() < size) {
      std::string piece(read_bytes, '\0');
      const auto count =
          run(stream.read_some(std::as_writable_bytes(std::span<char>(piece)), soon()));
      if (!count || *count == 0) break;
      received.append(piece, 0, *count);
    }
    return received;
  }

 private:
  std::unique_ptr<crypto::CertificateAuthority> authority_;
};

std::string numbers(std::size_t size) {
  std::string text;
  for (std::size_t i = 0; text.size() < size; ++i) text += std::to_string(i) + ",";
  text.resize(size);
  return text;
}

TEST_F(TlsStreamTest, plain_http_gets_one_rejection_with_the_reason) {
  for (const char* method : {"GET", "DELETE"}) {
    const auto stream = make_plain_stream(host.loop.clock(), open_socket());
    const std::string request = std::string{method} + " / HTTP/1.1\r\nHost: a\r\n\r\n";
    const std::string received = exchange(*stream, {request, request}, 10'000, 1000);
    EXPECT_TRUE(received.starts_with("HTTP/1.1 400 ")) << received;
    EXPECT_EQ(received.rfind("HTTP/1.1 "), 0U) << received;
    EXPECT_NE(received.find("requires HTTPS"), std::string::npos) << received;
  }
}

TEST_F(TlsStreamTest, bodies_of_all_sizes_come_back_whole) {
  const std::unique_ptr<ByteStream> stream = connect();
  for (const std::size_t size :
       {1UL, 4095UL, 16'384UL, 16'385UL, 65'536UL, 70'000UL, 1'200'000UL}) {
    for (const std::size_t read_bytes : {100UL, 1UL << 20}) {
      const std::string body = numbers(size);
      const std::string head =
          "PUT /echo HTTP/1.1\r\nHost: x\r\nContent-Length: " + std::to_string(size) + "\r\n\r\n";
      // In pieces that are no records.
      const std::vector<std::string> pieces{head, body.substr(0, size / 3), body.substr(size / 3)};
      std::string answer = exchange(*stream, pieces, size, read_bytes);
      const std::size_t body_at = answer.find("\r\n\r\n") + 4;
      while (answer.size() < body_at + size)
        answer += exchange(*stream, {}, body_at + size - answer.size(), read_bytes);
      EXPECT_TRUE(answer.substr(body_at) == body) << size << " in reads of " << read_bytes;
    }
  }
}

TEST_F(TlsStreamTest, takes_the_shorter_key_where_the_client_has_it) {
  EXPECT_EQ(connect()->tls_session().cipher, "TLS_AES_128_GCM_SHA256");
}

TEST_F(TlsStreamTest, a_stream_that_is_cut_has_not_ended) {
  const std::unique_ptr<ByteStream> stream = connect();
  stop(0s);
  std::array<std::byte, 16> into{};
  const auto read = run(stream->read_some(into, soon()));
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().code, ErrorCode::Unavailable);
}

}  // namespace
}  // namespace predastore::http::testing
