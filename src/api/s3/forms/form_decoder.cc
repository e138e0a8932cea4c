#include "s3/forms/form_decoder.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "http/message.h"

namespace predastore::s3 {
namespace {

constexpr std::size_t kBoundaryMaxBytes = 200;  // RFC 2046 has 70

// Takes `; name=value` or `; name="value"` off the front. In quotes only \" is an escape: old
// browsers send paths with backslashes.
std::optional<std::pair<std::string, std::string>> take_parameter(std::string_view& rest) {
  const std::size_t begin = rest.find(';');
  if (begin == std::string_view::npos) return std::nullopt;
  rest.remove_prefix(begin + 1);
  const std::size_t equals = rest.find('=');
  if (equals == std::string_view::npos) return std::nullopt;
  std::string name = http::to_lower(trim_blanks(rest.substr(0, equals)));
  rest.remove_prefix(equals + 1);
  std::string value;
  if (!rest.starts_with('"')) {
    const std::size_t end = std::min(rest.find(';'), rest.size());
    value = trim_blanks(rest.substr(0, end));
    rest.remove_prefix(end);
    return std::pair{std::move(name), std::move(value)};
  }
  rest.remove_prefix(1);
  while (!rest.empty() && rest.front() != '"') {
    if (rest.starts_with("\\\"")) rest.remove_prefix(1);
    value += rest.front();
    rest.remove_prefix(1);
  }
  if (rest.empty()) return std::nullopt;  // no end
  rest.remove_prefix(1);
  return std::pair{std::move(name), std::move(value)};
}

struct Disposition {
  std::string name;
  std::string file_name;
};

// `lines` are the header fields of one part.
std::optional<Disposition> read_disposition(std::string_view lines) {
  constexpr std::string_view kField = "content-disposition:";
  while (!lines.empty()) {
    const std::size_t end = std::min(lines.find("\r\n"), lines.size());
    std::string_view line = lines.substr(0, end);
    lines.remove_prefix(std::min(end + 2, lines.size()));
    if (!http::starts_ignoring_case(line, kField)) continue;
    line = trim_blanks(line.substr(kField.size()));
    if (!http::starts_ignoring_case(line, "form-data")) return std::nullopt;
    Disposition found;
    while (auto parameter = take_parameter(line)) {
      if (parameter->first == "name") found.name = http::to_lower(parameter->second);
      if (parameter->first == "filename") found.file_name = std::move(parameter->second);
    }
    if (found.name.empty()) return std::nullopt;
    return found;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> form_boundary(std::string_view content_type) {
  if (!http::starts_ignoring_case(content_type, "multipart/form-data")) return std::nullopt;
  while (auto parameter = take_parameter(content_type)) {
    std::string& value = parameter->second;
    const bool is_good = !value.empty() && value.size() <= kBoundaryMaxBytes &&
                         value.find_first_of("\r\n") == std::string::npos;
    if (parameter->first == "boundary" && is_good) return std::move(value);
  }
  return std::nullopt;
}

// The first delimiter has no line before it that it would end.
FormDecoder::FormDecoder(std::string_view boundary)
    : delimiter_("\r\n--" + std::string(boundary)), head_("\r\n") {}

S3Result<bool> FormDecoder::read_fields(const Buffer& bytes) {
  head_ += bytes.text();
  while (true) {
    PREDA_TRY(const Step step, read_part());
    if (step == Step::file || (step == Step::more && head_.size() > kFormFieldsMaxBytes)) {
      if (at_ > kFormFieldsMaxBytes || step == Step::more)
        return S3Code::MaxPostPreDataLengthExceededError;
      head_.clear();
      return true;
    }
    if (step == Step::more) return false;
  }
}

S3Result<FormDecoder::Step> FormDecoder::read_part() {
  // Skips the preamble before the first part (RFC 2046). Later parts start at their delimiter.
  const std::size_t start = head_.find(delimiter_, at_);
  if (start == std::string::npos) return Step::more;
  at_ = start;
  std::string_view rest = std::string_view(head_).substr(at_);
  if (rest.size() < delimiter_.size() + 2) return Step::more;
  rest.remove_prefix(delimiter_.size());
  if (rest.starts_with("--")) return S3Code::IncorrectNumberOfFilesInPostRequest;
  const std::size_t lines_end = rest.find("\r\n\r\n");
  if (!rest.starts_with("\r\n") || lines_end == 0) return S3Code::MalformedPOSTRequest;
  if (lines_end == std::string_view::npos) return Step::more;
  std::optional<Disposition> part = read_disposition(rest.substr(2, lines_end - 2));
  if (!part) return S3Code::MalformedPOSTRequest;
  const std::size_t begin = lines_end + 4;
  if (part->name == "file") {
    file_name_ = std::move(part->file_name);
    input_ = Buffer::copy_of(rest.substr(begin));
    return Step::file;
  }
  const std::size_t end = rest.find(delimiter_, begin);
  if (end == std::string_view::npos) return Step::more;
  fields_.push_back({std::move(part->name), std::string(rest.substr(begin, end - begin))});
  at_ += delimiter_.size() + end;
  return Step::field;
}

void FormDecoder::add_piece(Buffer bytes) {
  PREDA_ASSERT(needs_piece());
  input_ = std::move(bytes);
}

Buffer FormDecoder::next_of_file() {
  if (has_ended_) return {};
  const std::string_view delimiter = delimiter_;
  const std::string_view text = input_.text();
  if (!held_.empty()) {
    const std::size_t size = std::min(delimiter.size() - held_.size(), text.size());
    // No delimiter begins within what was held, which has no other '\r'.
    if (text.substr(0, size) != delimiter.substr(held_.size(), size))
      return Buffer::take(std::exchange(held_, {}));
    held_ += text.substr(0, size);
    input_ = input_.slice(size);
    has_ended_ = held_.size() == delimiter.size();
    return {};
  }
  for (std::size_t at = text.find('\r'); at != std::string_view::npos;
       at = text.find('\r', at + 1)) {
    const std::size_t size = std::min(delimiter.size(), text.size() - at);
    if (text.substr(at, size) != delimiter.substr(0, size)) continue;
    Buffer before = input_.slice(0, at);
    held_ = delimiter.substr(0, size);
    input_ = input_.slice(at + size);
    has_ended_ = size == delimiter.size();
    return before;
  }
  return std::exchange(input_, {});
}

}  // namespace predastore::s3
