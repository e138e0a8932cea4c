#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/commands.h"
#include "cli/import/import_client.h"

// Interprets the arguments of `import plan` and `import start`. No error contains a secret.
namespace predastore::cli {

struct SourceOptions {
  api::ImportSource source;
  std::vector<std::string> buckets;  // BUCKET, or BUCKET=LOCAL_NAME for an import
  std::string secret_key_file;
  std::string ca_file;
  std::string node;  // that has the directories
};
void add_source_options(
    Command& command, SourceOptions& options, const char* bucket_help,
    const char* url_help = "S3 endpoint of the source, which all nodes must reach");
// The same for a command that also takes directories.
void add_import_source_options(Command& command, SourceOptions& options);
void add_directory_node(Command& command, std::string& node);

// Reads the URL, the files and the environment. Warns if the connection is not encrypted.
CommandResult<api::ImportSource> load_import_source(const SourceOptions& arguments);
Result<std::uint64_t> parse_source_rate(const std::string& text);

struct BucketMapping {
  std::string source_bucket;
  std::string bucket;
  friend bool operator==(const BucketMapping&, const BucketMapping&) = default;
};
CommandResult<std::vector<BucketMapping>> parse_bucket_mappings(
    const std::vector<std::string>& words);

// Makes the paths absolute. The default node is that of the client's configuration.
CommandResult<api::ImportDirectories> locate_directories(ImportClient& client,
                                                         const std::vector<std::string>& paths,
                                                         const std::string& node);

struct NamedSource {
  api::ImportSource source{};
  std::vector<BucketMapping> buckets{};  // empty: all
  std::vector<std::string> omitted{};    // see api::DirectorySummary
};
// A URL or directories, and then buckets. Prints a warning about missing drives.
CommandResult<NamedSource> load_named_source(ImportClient& client, const SourceOptions& arguments);
// Plans an import from directories. Fails if it does not fit, or has losses that are not accepted.
CommandResult<void> check_directory_import(ImportClient& client, const NamedSource& named,
                                           bool accepts_losses);

struct BucketSelection {
  std::vector<BucketMapping> mappings;
  std::vector<std::string> finished;  // source buckets that are passed over
};
// All buckets of the source at `endpoint`. One that has an import keeps its local name.
BucketSelection map_source_buckets(const std::vector<std::string>& source_buckets,
                                   const std::string& endpoint, const api::ImportList& known);
// The named buckets, or else all buckets of the source.
CommandResult<BucketSelection> select_source_buckets(ImportClient& client,
                                                     std::vector<BucketMapping> named,
                                                     const api::ImportSource& source,
                                                     const api::ImportList& known);

// Lines of BUCKET/KEY, by source bucket.
using UnlistedKeys = std::map<std::string, std::vector<std::string>>;
CommandResult<UnlistedKeys> parse_unlisted_keys(std::string_view text);

}  // namespace predastore::cli
