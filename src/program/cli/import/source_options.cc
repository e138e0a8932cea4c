#include "cli/import/source_options.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "base/text.h"
#include "cli/access/inputs.h"
#include "cli/commands.h"
#include "outbound/url.h"
#include "procedures/ranges.h"

namespace predastore::cli {
namespace {

constexpr std::size_t kSourceDrivesMax = 1024;

// The file's content if a file is named, or else the variable's value.
CommandResult<std::string> load_source_value(const std::string& file, const char* variable) {
  if (!file.empty()) {
    auto text = load_input(file);
    if (!text) return CommandError{kExitUsage, text.error().detail};
    if (text->empty()) return CommandError{kExitUsage, fmt::format("{} is empty", file)};
    return *std::move(text);
  }
  if (variable == nullptr) return std::string{};
  const auto value = Variables::of_process().load({variable});
  if (!value) return CommandError{kExitUsage, value.error().detail};
  return value->text;
}

CommandResult<void> check_local_names(const std::vector<BucketMapping>& mappings) {
  std::map<std::string, std::string> sources;
  for (const auto& [source_bucket, bucket] : mappings) {
    const auto [other, is_new] = sources.emplace(bucket, source_bucket);
    if (is_new) continue;
    if (other->second == source_bucket)
      return CommandError{kExitUsage, fmt::format("bucket {} is named twice", source_bucket)};
    return CommandError{kExitUsage,
                        fmt::format("buckets {} and {} would both be imported as {}. Give one of "
                                    "them another name, as BUCKET=LOCAL_NAME",
                                    other->second, source_bucket, bucket)};
  }
  return {};
}

// HOST:PORT and HOST/BUCKET are mistyped URLs, unless such a directory exists.
bool names_directory(const std::string& word) {
  std::error_code ignored;
  return word.starts_with('/') || word.starts_with('.') ||
         std::filesystem::is_directory(word, ignored);
}

}  // namespace

void add_source_options(Command& command, SourceOptions& options, const char* bucket_help,
                        const char* url_help) {
  api::ImportSource& source = options.source;
  command.option("URL", source.endpoint, url_help).required();
  command.option("BUCKET", options.buckets, bucket_help);
  command.option("--access-key", source.access_key_id,
                 "Use this access key id (default: PREDASTORE_SOURCE_ACCESS_KEY)");
  command.option("--secret-key-file", options.secret_key_file,
                 "Read the secret key from this file, or - for standard input (default: "
                 "PREDASTORE_SOURCE_SECRET_KEY)");
  command.option("--region", source.region, "Sign requests for this region (default: detect)");
  command.flag("--virtual-hosted", source.virtual_hosted,
               "Address buckets as BUCKET.HOST instead of HOST/BUCKET");
  command.option("--source-ca", options.ca_file,
                 "Trust the CAs in this PEM file (default: those of the nodes' system)");
}

void add_import_source_options(Command& command, SourceOptions& options) {
  add_source_options(command, options,
                     "Further drives (paths with a slash), and source buckets, as BUCKET or "
                     "BUCKET=LOCAL_NAME (default: all)",
                     "S3 endpoint of the source, or a directory: a MinIO drive, or a tree whose "
                     "subdirectories become buckets");
  add_directory_node(command, options.node);
}

void add_directory_node(Command& command, std::string& node) {
  command.option("--node", node,
                 "Read the directories on this node (default: that of the configuration)");
}

CommandResult<api::ImportDirectories> locate_directories(ImportClient& client,
                                                         const std::vector<std::string>& paths,
                                                         const std::string& node) {
  PREDA_CHECK(client.call(api::kListImports));
  api::ImportDirectories directories{{}, node.empty() ? client.node_name() : node};
  std::error_code ignored;  // the server rejects the empty result
  for (const std::string& pattern : paths) {
    const auto expanded = procedures::expand_ranges(pattern, kSourceDrivesMax);
    if (!expanded) return CommandError{kExitUsage, expanded.error().detail};
    for (const std::string& path : *expanded)
      directories.paths.push_back(std::filesystem::absolute(path, ignored));
  }
  return directories;
}

CommandResult<NamedSource> load_named_source(ImportClient& client, const SourceOptions& arguments) {
  NamedSource named;
  if (!names_directory(arguments.source.endpoint)) {
    if (!arguments.node.empty()) return CommandError{kExitUsage, "--node needs a directory"};
    PREDA_TRY(named.buckets, parse_bucket_mappings(arguments.buckets));
    PREDA_TRY(named.source, load_import_source(arguments));
    return named;
  }
  std::vector<std::string> paths{arguments.source.endpoint};
  std::vector<std::string> buckets;
  for (const std::string& word : arguments.buckets) {
    const bool is_drive =
        word.find('/') != std::string::npos || names_directory(word + "/.minio.sys");
    (is_drive ? paths : buckets).push_back(word);
  }
  PREDA_TRY(named.buckets, parse_bucket_mappings(buckets));
  PREDA_TRY(api::ImportDirectories directories, locate_directories(client, paths, arguments.node));
  PREDA_TRY(const auto summary, client.call(api::kInspectDirectories, {}, directories));
  directories.node = summary.node;
  named.source = {.endpoint = summary.endpoint, .directories = std::move(directories)};
  if (named.buckets.empty()) named.omitted = summary.omitted;
  for (const std::string& note : summary.notes)
    fmt::print(stderr, "warning: {}\n", printable(note));
  return named;
}

CommandResult<api::ImportSource> load_import_source(const SourceOptions& arguments) {
  const auto endpoint = outbound::parse_endpoint(arguments.source.endpoint);
  if (!endpoint)
    return CommandError{kExitUsage,
                        "the source's URL must be http(s)://HOST[:PORT], without a path or "
                        "credentials. Name buckets after it"};
  api::ImportSource source = arguments.source;
  source.endpoint = endpoint->origin;
  if (source.access_key_id.empty()) {
    PREDA_TRY(source.access_key_id, load_source_value({}, "PREDASTORE_SOURCE_ACCESS_KEY"));
  }
  if (source.access_key_id.empty())
    return CommandError{kExitUsage,
                        "the source's access key is missing. Pass --access-key, or set "
                        "PREDASTORE_SOURCE_ACCESS_KEY"};
  PREDA_TRY(source.secret_access_key,
            load_source_value(arguments.secret_key_file, "PREDASTORE_SOURCE_SECRET_KEY"));
  if (source.secret_access_key.empty())
    return CommandError{kExitUsage,
                        "the source's secret key is missing. Pass --secret-key-file, or set "
                        "PREDASTORE_SOURCE_SECRET_KEY"};
  if (source.secret_access_key.find('\n') != std::string::npos)
    return CommandError{kExitUsage, "the secret key has several lines. Specify only the key"};
  PREDA_TRY(source.session_token, load_source_value({}, "PREDASTORE_SOURCE_SESSION_TOKEN"));
  PREDA_TRY(source.ca_pem, load_source_value(arguments.ca_file, nullptr));
  const bool is_plain = !endpoint->is_https;
  if (is_plain && !source.ca_pem.empty())
    return CommandError{kExitUsage, "--source-ca needs a URL that starts with https://"};
  if (is_plain && !endpoint->is_loopback)
    fmt::print(stderr, "warning: {} is not encrypted. Use https:// unless you trust the network\n",
               printable(source.endpoint));
  return source;
}

Result<std::uint64_t> parse_source_rate(const std::string& text) {
  std::string_view size = text;
  if (size.ends_with("/s")) size.remove_suffix(2);
  if (const auto bytes = parse_size(size)) return *bytes;
  return make_error(ErrorCode::InvalidArgument,
                    fmt::format("\"{}\" is not a valid rate. Specify bytes per second, such as "
                                "100MiB, or 0 for no limit",
                                text));
}

CommandResult<std::vector<BucketMapping>> parse_bucket_mappings(
    const std::vector<std::string>& words) {
  std::vector<BucketMapping> mappings;
  for (const std::string& word : words) {
    const std::size_t equals = word.find('=');
    BucketMapping mapping{word.substr(0, equals),
                          equals == std::string::npos ? word : word.substr(equals + 1)};
    if (mapping.source_bucket.empty() || mapping.bucket.empty() ||
        word.find('/') != std::string::npos)
      return CommandError{kExitUsage,
                          fmt::format("\"{}\" is not BUCKET or BUCKET=LOCAL_NAME. An import "
                                      "copies entire buckets",
                                      word)};
    mappings.push_back(std::move(mapping));
  }
  PREDA_CHECK(check_local_names(mappings));
  return mappings;
}

BucketSelection map_source_buckets(const std::vector<std::string>& source_buckets,
                                   const std::string& endpoint, const api::ImportList& known) {
  std::multimap<std::string, std::string> running;
  std::set<std::string> finished;
  for (const api::BucketImport& import : known.imports) {
    if (import.endpoint != endpoint) continue;
    if (import.active) running.emplace(import.source_bucket, import.bucket);
    if (import.phase == "finished") finished.insert(import.source_bucket);
  }
  BucketSelection selection;
  for (const std::string& name : source_buckets) {
    const auto [first, last] = running.equal_range(name);
    for (auto each = first; each != last; ++each)
      selection.mappings.push_back({name, each->second});
    if (first != last) continue;
    if (finished.contains(name))
      selection.finished.push_back(name);
    else
      selection.mappings.push_back({name, name});
  }
  return selection;
}

CommandResult<BucketSelection> select_source_buckets(ImportClient& client,
                                                     std::vector<BucketMapping> named,
                                                     const api::ImportSource& source,
                                                     const api::ImportList& known) {
  if (!named.empty()) return BucketSelection{std::move(named), {}};
  PREDA_TRY(const api::SourceBucketList listed, client.call(api::kListSourceBuckets, {}, source));
  if (listed.buckets.empty() && source.directories)
    return CommandError{kExitFailed, fmt::format("{} has no buckets. To import a directory as one "
                                                 "bucket, specify its parent and then its name",
                                                 printable(source.endpoint))};
  if (listed.buckets.empty())
    return CommandError{kExitFailed,
                        fmt::format("{} lists no buckets for this access key. Check the key's "
                                    "permissions, or name the buckets",
                                    source.endpoint)};
  BucketSelection selection = map_source_buckets(listed.buckets, source.endpoint, known);
  PREDA_CHECK(check_local_names(selection.mappings));
  return selection;
}

CommandResult<UnlistedKeys> parse_unlisted_keys(std::string_view text) {
  UnlistedKeys keys;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (line.empty()) continue;
    const std::size_t slash = line.find('/');
    if (slash == std::string_view::npos || slash == 0 || slash + 1 == line.size())
      return CommandError{kExitUsage, fmt::format("line {} of --keys is not BUCKET/KEY", number)};
    keys[std::string{line.substr(0, slash)}].emplace_back(line.substr(slash + 1));
  }
  return keys;
}

}  // namespace predastore::cli
