#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "s3wire/error_table.h"

namespace predastore::s3 {

inline constexpr std::size_t kFormFieldsMaxBytes = std::size_t{20}
                                                   << 10;  // before the file, as at AWS

struct FormField {
  std::string name;  // lower case
  std::string value;
};

// From the Content-Type of a form; none when it is another type or has no boundary.
std::optional<std::string> form_boundary(std::string_view content_type);

// Reads a browser's form (multipart/form-data) piece by piece: fields, then one file. What follows
// the file is ignored, as at AWS. Holds the fields, and of the file no more than it was given last.
class FormDecoder {
 public:
  explicit FormDecoder(std::string_view boundary);

  // Whether the file has begun, after these bytes. MalformedPOSTRequest,
  // MaxPostPreDataLengthExceededError, IncorrectNumberOfFilesInPostRequest.
  S3Result<bool> read_fields(const Buffer& bytes);
  std::vector<FormField>& fields() { return fields_; }
  const std::string& file_name() const { return file_name_; }  // as it was sent

  // Then: the next bytes of the file. None when it has ended or another piece is needed.
  Buffer next_of_file();
  bool has_ended() const { return has_ended_; }
  bool needs_piece() const { return !has_ended_ && input_.empty(); }
  void add_piece(Buffer bytes);  // when it is needed

 private:
  enum class Step { more, field, file };
  S3Result<Step> read_part();

  std::string delimiter_;  // has one '\r', at its beginning
  std::string head_;       // until the file begins
  std::size_t at_ = 0;     // of the delimiter before the next part, in head_
  std::vector<FormField> fields_;
  std::string file_name_;
  Buffer input_;      // of the file and what follows it
  std::string held_;  // the beginning of what may be the delimiter
  bool has_ended_ = false;
};

}  // namespace predastore::s3
