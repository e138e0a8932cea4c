#pragma once

#include <memory>
#include <string>

#include "base/buffer.h"
#include "s3wire/error_table.h"

struct z_stream_s;

namespace predastore::s3 {

S3Error invalid_archive(const std::string& reason);
S3Error unsupported_archive(const std::string& reason);

// Turns the pieces of an uploaded archive into its tar stream. Detects gzip by content. Pure.
class ArchiveInput {
 public:
  // Only while needs_piece(). An empty piece ends the input.
  void add(Buffer piece);
  bool needs_piece() const { return !is_closed_ && input_.empty() && !has_output_; }
  // The next bytes. Empty if it needs a piece, or at the verified end.
  S3Result<Buffer> next();

 private:
  struct EndInflate {
    void operator()(z_stream_s* stream) const;
  };
  S3Result<void> detect_format();
  S3Result<Buffer> decompress();

  std::string start_;  // until the format is known
  Buffer input_;
  std::unique_ptr<z_stream_s, EndInflate> gzip_;
  bool is_detected_ = false;
  bool is_closed_ = false;
  bool has_output_ = false;  // zlib may have more without further input
  bool is_gzip_complete_ = false;
};

}  // namespace predastore::s3
