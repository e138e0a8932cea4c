#include "cli/bench/operations.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"
#include "digest/hash.h"
#include "s3wire/query.h"

namespace predastore::cli::bench {

namespace {

std::size_t count_of(const std::string& text, const std::string& what) {
  std::size_t count = 0;
  for (auto at = text.find(what); at != std::string::npos; at = text.find(what, at + what.size()))
    ++count;
  return count;
}

std::string element_of(const std::string& text, const std::string& name) {
  const std::string begin = "<" + name + ">";
  const auto from = text.find(begin);
  if (from == std::string::npos) return "";
  const auto to = text.find("</" + name + ">", from);
  if (to == std::string::npos) return "";
  return text.substr(from + begin.size(), to - from - begin.size());
}

Call call_to(const char* method, std::string path) {
  Call call;
  call.method = method;
  call.path = std::move(path);
  return call;
}

std::string escaped(const std::string& text) { return s3::encode_uri(text, false); }

}  // namespace

std::string Operations::path_of(const std::string& key) const {
  return "/" + options_.bucket + "/" + key;
}

Task<Result<Done>> Operations::create_bucket() {
  Call call = call_to("PUT", "/" + options_.bucket);
  const Result<Answer> answer = co_await connection_.send(std::move(call));
  // Some stores say BucketAlreadyExists of one's own buckets too. Somebody else's refuses what
  // follows.
  const bool is_there = answer || answer.error().code == ErrorCode::AlreadyExists;
  if (!is_there) co_return answer.error();
  co_return Done{};
}

Task<Result<Done>> Operations::put(std::string key, std::uint64_t size_bytes) {
  Call call = call_to("PUT", path_of(key));
  call.key = key;
  call.body_bytes = size_bytes;
  call.creates_object = true;
  PREDA_CO_TRY(const Answer answer, co_await connection_.send(std::move(call)));
  co_return Done{size_bytes, 0, answer.first_byte};
}

Task<Result<Done>> Operations::copy(std::string source_key, std::uint64_t size_bytes,
                                    std::string key) {
  Call call = call_to("PUT", path_of(key));
  call.copy_source = path_of(source_key);
  call.creates_object = true;
  call.wants_text = true;
  PREDA_CO_TRY(const Answer answer, co_await connection_.send(std::move(call)));
  // A slow copy reports its error after the status 200.
  if (answer.text.find("<CopyObjectResult") == std::string::npos)
    co_return make_error(ErrorCode::Internal, "CopyObject " + element_of(answer.text, "Code"));
  co_return Done{size_bytes, 0, answer.first_byte};
}

Task<Result<Done>> Operations::get(std::string key) {
  Call call = call_to("GET", path_of(key));
  call.key = key;
  PREDA_CO_TRY(const Answer answer, co_await connection_.send(std::move(call)));
  co_return Done{answer.body_bytes, 0, answer.first_byte};
}

Task<Result<Done>> Operations::get_range(std::string key, std::uint64_t offset_bytes,
                                         std::uint64_t size_bytes) {
  Call call = call_to("GET", path_of(key));
  call.key = key;
  call.pattern_offset_bytes = offset_bytes;
  call.range = fmt::format("bytes={}-{}", offset_bytes, offset_bytes + size_bytes - 1);
  PREDA_CO_TRY(const Answer answer, co_await connection_.send(std::move(call)));
  if (answer.status != 206 || answer.body_bytes != size_bytes)
    co_return make_error(ErrorCode::Corruption, "the response does not match the requested range");
  co_return Done{answer.body_bytes, 0, answer.first_byte};
}

Task<Result<Done>> Operations::stat(std::string key) {
  Call call = call_to("HEAD", path_of(key));
  PREDA_CO_TRY(const Answer answer, co_await connection_.send(std::move(call)));
  co_return Done{0, 0, answer.first_byte};
}

Task<Result<Done>> Operations::remove(std::string key) {
  Call call = call_to("DELETE", path_of(key));
  PREDA_CO_TRY(const Answer answer, co_await connection_.send(std::move(call)));
  co_return Done{0, 0, answer.first_byte};
}

Task<Result<Done>> Operations::remove_all(std::vector<std::string> keys) {
  Call call = call_to("POST", "/" + options_.bucket);
  call.query = "delete=";
  call.text = "<Delete><Quiet>true</Quiet>";
  for (const std::string& key : keys) call.text += "<Object><Key>" + key + "</Key></Object>";
  call.text += "</Delete>";
  const std::string md5 = digest::md5(std::string_view{call.text});
  call.content_md5 = to_base64(as_bytes(md5));
  call.wants_text = true;
  PREDA_CO_TRY(const Answer answer, co_await connection_.send(std::move(call)));
  if (answer.text.find("<Error>") != std::string::npos)
    co_return make_error(ErrorCode::Internal, "DeleteObjects " + element_of(answer.text, "Code"));
  co_return Done{0, keys.size(), answer.first_byte};
}

Task<Result<Done>> Operations::list(ListPlace* place) {
  Call call = call_to("GET", "/" + options_.bucket);
  call.query = "list-type=2&max-keys=1000&prefix=" + escaped(options_.prefix);
  if (!place->continuation_token.empty())
    call.query = "continuation-token=" + escaped(place->continuation_token) + "&" + call.query;
  call.wants_text = true;
  PREDA_CO_TRY(const Answer answer, co_await connection_.send(std::move(call)));
  place->continuation_token = element_of(answer.text, "NextContinuationToken");
  co_return Done{answer.body_bytes, count_of(answer.text, "<Key>"), answer.first_byte};
}

Task<Result<Done>> Operations::put_multipart(std::string key, std::uint64_t size_bytes) {
  Call begin = call_to("POST", path_of(key));
  begin.query = "uploads=";
  begin.wants_text = true;
  begin.creates_object = true;
  PREDA_CO_TRY(const Answer begun, co_await connection_.send(std::move(begin)));
  const std::string upload_id = escaped(element_of(begun.text, "UploadId"));
  std::string manifest = "<CompleteMultipartUpload>";
  std::uint64_t parts = 0;
  for (std::uint64_t at = 0; at < size_bytes || parts == 0; at += options_.part_bytes) {
    Call part = call_to("PUT", path_of(key));
    part.query = fmt::format("partNumber={}&uploadId={}", ++parts, upload_id);
    part.key = key;
    part.pattern_offset_bytes = at;
    part.body_bytes = std::min(options_.part_bytes, size_bytes - at);
    PREDA_CO_TRY(const Answer sent, co_await connection_.send(std::move(part)));
    manifest +=
        fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", parts, sent.etag);
  }
  Call complete = call_to("POST", path_of(key));
  complete.query = "uploadId=" + upload_id;
  complete.text = manifest + "</CompleteMultipartUpload>";
  complete.wants_text = true;
  PREDA_CO_TRY(const Answer answer, co_await connection_.send(std::move(complete)));
  if (answer.text.find("<Error>") != std::string::npos)
    co_return make_error(ErrorCode::Internal, element_of(answer.text, "Code"));
  co_return Done{size_bytes, parts, answer.first_byte};
}

}  // namespace predastore::cli::bench
