#pragma once

#include "copy/directory/directory_access.h"

// What any node can ask the node that has the directories, as JSON. Fields that end in _hex need
// not be UTF-8.
namespace predastore::copy {

enum class DirectoryQuery : std::uint8_t { unknown, overview, settings, identities, list, exists };
constexpr std::array<std::string_view, 6> json_names(DirectoryQuery /*tag*/) {
  return {"", "overview", "settings", "identities", "list", "exists"};
}

struct DirectoryCall {
  DirectoryQuery query{};
  SourceBucket bucket{};
  std::string key_hex{};  // in a listing, these three are the marker
  std::string version_id{};
  std::string token{};
  bool is_single_key = false;  // lists only `key_hex`
};
BOOST_DESCRIBE_STRUCT(DirectoryCall, (), (query, bucket, key_hex, version_id, token, is_single_key))

struct DirectoryEntry {
  std::string key_hex{};
  SourceVersion version{};  // without its key
  std::string obstacle{};
  std::string losses{};
};
BOOST_DESCRIBE_STRUCT(DirectoryEntry, (), (key_hex, version, obstacle, losses))

struct DirectoryReply {
  std::optional<std::string> error{};
  std::string deployment{};  // with the overview and settings
  std::vector<std::string> buckets{};
  std::vector<std::string> notes{};
  std::vector<std::string> omitted{};
  JsonMap<std::string> documents{};  // settings or identities
  std::vector<DirectoryEntry> entries{};
  std::uint64_t leftovers = 0;
  std::optional<DirectoryCall> next{};
  bool is_absent = false;
};
BOOST_DESCRIBE_STRUCT(DirectoryReply, (),
                      (error, deployment, buckets, notes, omitted, documents, entries, leftovers,
                       next, is_absent))

// On the node that has the directories. The pointers outlive the task.
Task<DirectoryReply> answer_directory_call(Environment env, DirectoryAccess* access,
                                           const DirectorySpec* spec, DirectoryCall call);

// `source` has directories, and outlives the task. NotFound if they cannot be read.
Task<Result<DirectoryReply>> call_directories(Source* source, DirectoryCall call);

// It reads data only with SourceOptions::directories, on the node of the spec. Otherwise it needs a
// relay.
Result<std::unique_ptr<Source>> make_directory_source(Environment env, SourceSpec spec,
                                                      SourceOptions options);

}  // namespace predastore::copy
