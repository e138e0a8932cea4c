#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "s3/minio/archive_input.h"

namespace predastore::s3 {

inline constexpr std::uint32_t kTarMembersMax = 10'000;

// The path without empty and "." segments. An error if it has a ".." segment.
S3Result<std::string> clean_member_path(std::string_view path);

struct TarEvent {
  enum class Kind : std::uint8_t {
    progress,  // call next() again
    needs_piece,
    file,  // `data` events with `size_bytes` in total follow
    directory,
    data,
    end,
  };
  Kind kind = Kind::progress;
  std::string path{};  // clean; empty for the root directory
  std::uint64_t size_bytes = 0;
  Buffer data{};
};

// Decodes a tar stream in the ustar, pax or GNU format, in bounded steps and memory. Pure: tar
// libraries read through blocking callbacks, which an event loop cannot serve.
class TarDecoder {
 public:
  // After `needs_piece`. An empty piece ends the input.
  void add(Buffer piece) { input_.add(std::move(piece)); }
  // Do not call it again after an error.
  S3Result<TarEvent> next();
  std::uint64_t decompressed_bytes() const { return total_bytes_; }

 private:
  Buffer take(std::uint64_t max_bytes);
  S3Result<void> count_filler(std::uint64_t size_bytes);
  S3Result<TarEvent> finish() const;
  S3Result<TarEvent> read_header(std::string_view block);
  S3Result<TarEvent> begin_member(std::string_view block, std::uint64_t size_bytes);
  S3Result<void> read_extension(char type, std::string_view text);
  S3Result<void> read_pax_record(char type, std::string_view record);

  ArchiveInput input_;
  Buffer ready_;
  std::string collected_;    // the start of a header or of an extension
  char extension_type_ = 0;  // 0: a header is next
  std::uint64_t extension_bytes_ = 0;
  std::optional<std::string> next_path_;  // from an extension
  std::optional<std::uint64_t> next_size_bytes_;
  std::uint64_t data_bytes_ = 0;  // left of the current file
  std::uint64_t padding_bytes_ = 0;
  std::uint64_t total_bytes_ = 0;
  std::uint64_t filler_bytes_ = 0;  // extensions, and zeros after the end marker
  std::uint32_t members_ = 0;
  bool expects_member_ = false;
  bool has_end_marker_ = false;
};

}  // namespace predastore::s3
