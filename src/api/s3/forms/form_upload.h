#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "http/server.h"
#include "s3/forms/form_decoder.h"
#include "s3/forms/post_policy.h"
#include "s3wire/auth_error.h"

namespace predastore::s3 {

// A browser's form on its way in: its fields first, and then its file, which is never held whole.
class FormUpload {
 public:
  // `exchange` outlives this.
  FormUpload(http::Exchange& exchange, std::string_view boundary)
      : exchange_(exchange), decoder_(boundary) {}

  // Up to the file. In fields() each name then occurs once, and ${filename} is replaced.
  Task<S3Result<void>> read_fields();
  const std::vector<FormField>& fields() { return decoder_.fields(); }
  // The fields as the headers of a PutObject.
  S3Result<http::Headers> headers();

  void set_sizes(FileSizes sizes) { sizes_ = sizes; }
  // 1..max_bytes bytes, empty at the end.
  Task<Result<Buffer>> read_file(std::size_t max_bytes);
  const std::optional<AuthError>& failure() const { return failure_; }  // when it was the form's

 private:
  Error refuse(AuthErrorKind kind, std::string message, const char* limit_name = nullptr,
               std::uint64_t limit = 0);

  http::Exchange& exchange_;
  FormDecoder decoder_;
  FileSizes sizes_;
  Buffer ready_;
  std::uint64_t size_bytes_ = 0;  // of what was read of the file
  std::optional<AuthError> failure_;
};

}  // namespace predastore::s3
