#include "s3/forms/form_upload.h"

#include <algorithm>
#include <utility>

#include "base/overload.h"
#include "meta/object_service.h"
#include "s3/error_translation.h"
#include "s3wire/tagging.h"

namespace predastore::s3 {
namespace {

constexpr std::size_t kFieldsPieceBytes = std::size_t{4} << 10;
constexpr std::size_t kFilePieceBytes = std::size_t{256} << 10;
constexpr std::string_view kFileName = "${filename}";

// Browsers name the file, or its whole path. Without a name the text stays.
void put_file_name(std::string& value, std::string_view path) {
  const std::string_view name = path.substr(path.find_last_of("/\\") + 1);
  if (name.empty()) return;
  for (std::size_t at = value.find(kFileName); at != std::string::npos;
       at = value.find(kFileName, at + name.size()))
    value.replace(at, kFileName.size(), name);
}

S3Error repeated_field(std::string_view name) {
  return invalid_argument("A form field occurs more than once.", name, "");
}

// The policy and the upload must read the same value. Repeated metadata is joined, as at AWS.
S3Result<std::vector<FormField>> unique_fields(std::vector<FormField> sent) {
  std::vector<FormField> fields;
  for (FormField& field : sent) {
    const auto first = std::ranges::find(fields, field.name, &FormField::name);
    if (first == fields.end())
      fields.push_back(std::move(field));
    else if (field.name.starts_with("x-amz-meta-") || field.name.starts_with("x-ignore-"))
      first->value.append(",").append(field.value);
    else
      return repeated_field(field.name);
  }
  return fields;
}

}  // namespace

Task<S3Result<void>> FormUpload::read_fields() {
  if (exchange_.is_waiting_for_continue()) {
    PREDA_CO_CHECK(as_s3(co_await exchange_.send_continue()));
  }
  while (true) {
    const Result<Buffer> piece = co_await exchange_.body().read(kFieldsPieceBytes);
    if (!piece && piece.error().code == ErrorCode::TimedOut) co_return S3Code::RequestTimeout;
    if (!piece && is_overload(piece.error())) co_return S3Code::SlowDown;
    if (!piece) co_return S3Code::IncompleteBody;
    if (piece->empty()) co_return S3Code::MalformedPOSTRequest;
    PREDA_CO_TRY(const bool has_file, decoder_.read_fields(*piece));
    if (has_file) break;
  }
  PREDA_CO_TRY(decoder_.fields(), unique_fields(std::move(decoder_.fields())));
  for (FormField& field : decoder_.fields()) put_file_name(field.value, decoder_.file_name());
  co_return S3Result<void>{};
}

S3Result<http::Headers> FormUpload::headers() {
  http::Headers headers;
  for (const FormField& field : fields()) {
    if (field.name == "acl") {
      headers.add("x-amz-acl", field.value);
    } else if (field.name == "tagging") {
      PREDA_TRY(const Tags tags, parse_tagging_document(field.value));
      headers.add(kTaggingHeader, encode_tagging(tags));
    } else {
      headers.add(field.name, field.value);
    }
  }
  for (const char* aliased : {"x-amz-acl", kTaggingHeader}) {
    if (headers.count(aliased) > 1) return repeated_field(aliased);
  }
  return headers;
}

Error FormUpload::refuse(AuthErrorKind kind, std::string message, const char* limit_name,
                         std::uint64_t limit) {
  failure_ = AuthError{kind, std::move(message), {}};
  if (limit_name != nullptr) {
    failure_->fields = {{"ProposedSize", std::to_string(size_bytes_)},
                        {limit_name, std::to_string(limit)}};
  }
  return make_error(ErrorCode::InvalidArgument, "the file of the form was rejected");
}

Task<Result<Buffer>> FormUpload::read_file(std::size_t max_bytes) {
  while (ready_.empty()) {
    ready_ = decoder_.next_of_file();
    if (!ready_.empty()) break;
    if (decoder_.has_ended()) {
      if (size_bytes_ >= sizes_.min) co_return Buffer{};
      co_return refuse(AuthErrorKind::EntityTooSmall,
                       "Your proposed upload is smaller than the minimum allowed size",
                       "MinSizeAllowed", sizes_.min);
    }
    if (!decoder_.needs_piece()) continue;
    PREDA_CO_TRY(Buffer piece, co_await exchange_.body().read(kFilePieceBytes));
    if (piece.empty())
      co_return refuse(AuthErrorKind::IncompleteBody, "The form data is truncated");
    decoder_.add_piece(std::move(piece));
  }
  Buffer bytes = ready_.slice(0, std::min(max_bytes, ready_.size()));
  ready_ = ready_.slice(bytes.size());
  size_bytes_ += bytes.size();
  if (size_bytes_ <= sizes_.max) co_return bytes;
  co_return refuse(AuthErrorKind::EntityTooLarge,
                   "Your proposed upload exceeds the maximum allowed size", "MaxSizeAllowed",
                   sizes_.max);
}

}  // namespace predastore::s3
