#pragma once

#include <cstdint>
#include <string_view>

namespace predastore::volume {

// Reads MessagePack values in order, without allocating. After a wrong type or the end of the
// input, is_valid() is false and all values are empty. Nil reads as an empty value.
class PackReader {
 public:
  explicit PackReader(std::string_view bytes) : rest_(bytes) {}

  std::uint64_t number() { return expect(Kind::number); }  // in two's complement
  std::uint64_t array_size() { return expect(Kind::array); }
  std::uint64_t map_size() { return expect(Kind::map); }
  std::uint64_t bytes_size() { return expect(Kind::bytes); }  // of a str or bin, which follows
  std::string_view bytes() { return take(bytes_size()); }
  void skip();

  // `read_value(name)` must read or skip one value.
  void fields(const auto& read_value) {
    for (std::uint64_t left = map_size(); left > 0 && is_valid_; --left) read_value(bytes());
  }

  bool is_valid() const { return is_valid_; }
  std::size_t remaining_bytes() const { return rest_.size(); }

 private:
  enum class Kind : std::uint8_t { nil, number, array, map, bytes, other };
  struct Token {
    Kind kind = Kind::nil;
    std::uint64_t value = 0;
  };

  Token next();
  std::uint64_t expect(Kind kind);
  std::string_view take(std::uint64_t count);

  std::string_view rest_;
  bool is_valid_ = true;
};

}  // namespace predastore::volume
