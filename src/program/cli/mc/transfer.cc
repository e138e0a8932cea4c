#include "cli/mc/transfer.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <functional>

#include "base/parse.h"
#include "env/open_path.h"
#include "s3client/upload.h"

namespace predastore::cli::mc {
namespace {

constexpr std::size_t kReadBytes = std::size_t{1} << 20;
constexpr std::string_view kContentHeaders =
    "content-type content-encoding content-disposition content-language cache-control expires";
constexpr std::string_view kContentTypes =
    ".avif=image/avif .css=text/css .csv=text/csv .gif=image/gif .gz=application/gzip "
    ".htm=text/html .html=text/html .ico=image/x-icon .jpeg=image/jpeg .jpg=image/jpeg "
    ".js=application/javascript .json=application/json .md=text/markdown "
    ".mjs=application/javascript .mp3=audio/mpeg .mp4=video/mp4 .pdf=application/pdf "
    ".png=image/png .svg=image/svg+xml .tar=application/x-tar .txt=text/plain "
    ".wasm=application/wasm .webm=video/webm .webp=image/webp .woff=font/woff .woff2=font/woff2 "
    ".xml=application/xml .yaml=text/yaml .yml=text/yaml .zip=application/zip";

using Reader = std::function<Result<Buffer>()>;  // returns no bytes at the end

std::string content_type_of(const std::filesystem::path& file) {
  const std::string extension = http::to_lower(file.extension().string());
  for (std::string_view rest = kContentTypes; !rest.empty();) {
    std::string_view entry = take_until(rest, ' ');
    if (take_until(entry, '=') == extension) return std::string{entry};
  }
  return "application/octet-stream";
}

bool is_object_header(const std::string& name) {
  return list_contains(kContentHeaders, ' ', name) || name.starts_with("x-amz-meta-");
}

Result<void> pump(const Reader& read, const std::function<Result<void>(Buffer)>& write) {
  for (;;) {
    PREDA_TRY(Buffer bytes, read());
    if (bytes.empty()) return {};
    PREDA_CHECK(write(std::move(bytes)));
  }
}

Result<void> write_output(const Reader& read, std::optional<std::uint64_t> lines) {
  while (lines != 0U) {
    PREDA_TRY(const Buffer bytes, read());
    if (bytes.empty()) break;
    const std::string_view text = bytes.text();
    std::size_t size = lines ? 0 : text.size();
    for (; size < text.size() && *lines > 0; ++size) {
      if (text[size] == '\n') --*lines;
    }
    if (std::fwrite(text.data(), 1, size, stdout) != size || std::fflush(stdout) != 0)
      return error_of(errno, "cannot write the output");
  }
  return {};
}

Result<void> store_file(const std::string& path, const Reader& read) {
  std::error_code error;
  if (std::filesystem::is_other(path, error)) return invalid(path + " is not a regular file");
  std::filesystem::create_directories(std::filesystem::path{path}.parent_path(), error);
  const std::string partial = fmt::format("{}.{}.part", path, ::getpid());
  std::ofstream file{partial, std::ios::binary};
  const auto check = [&]() -> Result<void> {
    if (file.fail()) return error_of(errno, "cannot write " + path);
    return {};
  };
  PREDA_CHECK(check());
  Result<void> stored = pump(read, [&](const Buffer& bytes) {
    file << bytes.text();
    return check();
  });
  file.close();
  if (stored) stored = check();
  if (stored && std::rename(partial.c_str(), path.c_str()) != 0)
    stored = error_of(errno, "cannot write " + path);
  if (!stored) std::filesystem::remove(partial, error);
  return stored;
}

Result<void> store(Session& session, const Remote& target, s3client::Fields headers,
                   const Reader& read) {
  if (target.client == nullptr && target.key.empty())
    return write_output(read, parse_integer<std::uint64_t>(session.flag("lines")));
  if (target.client == nullptr) return store_file(target.key, read);
  if (target.key.empty()) return invalid(fmt::format("`{}` names no object", target.text()));
  if (session.has("tags")) headers["x-amz-tagging"] = session.flag("tags");
  if (session.has("storage-class")) headers["x-amz-storage-class"] = session.flag("storage-class");
  const std::string attributes = session.flag("attr");
  for (std::string_view rest = attributes; !rest.empty();) {
    std::string_view value = take_until(rest, ';');
    if (value.find('=') == std::string_view::npos) return invalid("--attr must be NAME=VALUE;...");
    const std::string name = http::to_lower(strip(take_until(value, '=')));
    const bool is_header = is_object_header(name) || name.starts_with("x-amz-");
    headers[is_header ? name : "x-amz-meta-" + name] = value;
  }
  s3client::Upload upload{*target.client, session.host.blocking, {target.bucket, target.key}};
  upload.set_headers(std::move(headers));
  upload.skip_verification();
  Result<void> stored =
      pump(read, [&](Buffer bytes) { return session.await(upload.write(std::move(bytes))); });
  if (stored) stored = session.await(upload.finish());
  if (!stored) (void)session.await(upload.abort(*target.client));
  return stored;
}

}  // namespace

Result<void> transfer(Session& session, const Remote& source, const Remote& target) {
  s3client::Fields headers;
  if (source.client == nullptr) {
    const bool is_input = source.key.empty();
    const std::string failure = "cannot read " + (is_input ? "the input" : source.key);
    const Descriptor file{is_input ? ::dup(STDIN_FILENO)
                                   : ::open(source.key.c_str(), O_RDONLY | O_CLOEXEC)};
    if (file.get() < 0) return error_of(errno, failure);
    headers["content-type"] = content_type_of(is_input ? target.key : source.key);
    std::string block(kReadBytes, '\0');
    return store(session, target, headers, [&]() -> Result<Buffer> {
      const ssize_t count = TEMP_FAILURE_RETRY(::read(file.get(), block.data(), block.size()));
      if (count < 0) return error_of(errno, failure);
      return Buffer::take(block.substr(0, static_cast<std::size_t>(count)));
    });
  }
  if (source.key.empty()) return invalid(fmt::format("`{}` names no object", source.text()));
  s3client::Request request = source.on_object("GET");
  request.is_streamed = true;
  PREDA_TRY(const auto response, session.send(*source.client, request));
  for (const auto& [name, value] : response.headers.entries()) {
    if (const std::string lower = http::to_lower(name); is_object_header(lower))
      headers[lower] = value;
  }
  return store(session, target, headers,
               [&] { return session.await(response.connection->body->read(kReadBytes)); });
}

}  // namespace predastore::cli::mc
