#include "meta/state/part_scan.h"

#include <google/protobuf/io/coded_stream.h>

#include <optional>

namespace predastore::meta {
namespace {

using google::protobuf::io::CodedInputStream;

// How fields are written; protobuf's headers keep their names to themselves.
constexpr std::uint32_t kVarint = 0;
constexpr std::uint32_t kFixed64 = 1;
constexpr std::uint32_t kBytes = 2;
constexpr std::uint32_t kFixed32 = 5;

CodedInputStream stream_of(std::string_view bytes) {
  return CodedInputStream{reinterpret_cast<const std::uint8_t*>(bytes.data()),
                          static_cast<int>(bytes.size())};
}

bool skip(CodedInputStream& in, std::uint32_t tag) {
  std::uint64_t number = 0;
  std::uint32_t size = 0;
  switch (tag & 7) {
    case kVarint: return in.ReadVarint64(&number);
    case kFixed64: return in.Skip(8);
    case kBytes: return in.ReadVarint32(&size) && in.Skip(static_cast<int>(size));
    case kFixed32: return in.Skip(4);
    default: return false;
  }
}

constexpr std::uint32_t tag_of(int field, std::uint32_t type) {
  return static_cast<std::uint32_t>(field) << 3 | type;
}

struct PartHead {
  std::uint32_t number = 0;
  std::uint64_t size_bytes = 0;
};

// What decides whether an encoded part is wanted.
std::optional<PartHead> head_of(std::string_view part) {
  PartHead head;
  CodedInputStream in = stream_of(part);
  while (const std::uint32_t tag = in.ReadTag()) {
    if (tag == tag_of(pb::Part::kSizeBytesFieldNumber, kVarint)) {
      if (!in.ReadVarint64(&head.size_bytes)) return std::nullopt;
    } else if (tag == tag_of(pb::Part::kPartNumberFieldNumber, kVarint)) {
      if (!in.ReadVarint32(&head.number)) return std::nullopt;
    } else if (!skip(in, tag)) {
      return std::nullopt;
    }
  }
  if (!in.ConsumedEntireMessage()) return std::nullopt;
  return head;
}

bool is_wanted(const PartHead& part, std::uint64_t begin, const PartsWanted& wanted) {
  if (wanted.number > 0) return part.number == wanted.number;
  return part.size_bytes > 0 && begin <= wanted.last_byte &&
         begin + part.size_bytes > wanted.first_byte;
}

Error broken() { return make_error(ErrorCode::Corruption, "a list of parts cannot be read"); }

}  // namespace

Result<FoundParts> find_parts(std::string_view part_list, const PartsWanted& wanted) {
  FoundParts found;
  const auto add = [&found](std::string_view part) {
    return found.parts.emplace_back().ParseFromArray(part.data(), static_cast<int>(part.size()));
  };
  std::uint64_t begin = 0;
  std::uint64_t last_begin = 0;
  std::string_view last;
  bool is_last_found = false;
  CodedInputStream in = stream_of(part_list);
  while (const std::uint32_t tag = in.ReadTag()) {
    if (tag != tag_of(pb::PartList::kPartsFieldNumber, kBytes)) {
      if (!skip(in, tag)) return broken();
      continue;
    }
    std::uint32_t size = 0;
    if (!in.ReadVarint32(&size)) return broken();
    const auto at = static_cast<std::size_t>(in.CurrentPosition());
    if (size > part_list.size() - at || !in.Skip(static_cast<int>(size))) return broken();
    last = part_list.substr(at, size);
    last_begin = begin;
    const auto part = head_of(last);
    if (!part) return broken();
    is_last_found = is_wanted(*part, begin, wanted);
    if (is_last_found) {
      if (found.parts.empty()) found.begin_bytes = begin;
      if (!add(last)) return broken();
    }
    begin += part->size_bytes;
  }
  if (!in.ConsumedEntireMessage() || last.empty()) return broken();
  if (is_last_found) return found;
  if (found.parts.empty()) found.begin_bytes = last_begin;
  if (!add(last)) return broken();
  return found;
}

}  // namespace predastore::meta
