#include "cli/import/new_buckets.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "cli/import/import_output.h"

namespace predastore::cli {
namespace {

constexpr std::size_t kNamedNewBucketsMax = 20;

struct ImportedSource {
  std::set<std::string> known;  // buckets with an import, or already reported
  std::vector<const api::BucketImport*> finishing;
  bool continues = false;  // a later `finish` can still check it
};

std::string new_buckets_text(const std::string& endpoint, std::vector<std::string> names) {
  const std::string count = counted(names.size(), "bucket");
  if (names.size() > kNamedNewBucketsMax) {
    names.resize(kNamedNewBucketsMax);
    names.emplace_back("and more");
  }
  return fmt::format("{} has {} without an import: {}", endpoint, count, fmt::join(names, ", "));
}

// Imports from one endpoint can have different keys, each of which lists other buckets.
void check_imported_source(ImportClient& client, ImportedSource& source, NewBucketCheck& check) {
  std::ranges::stable_partition(source.finishing, &api::BucketImport::all_buckets);
  std::set<std::string> listed;
  for (const api::BucketImport* import : source.finishing) {
    if (listed.contains(import->source_bucket)) continue;
    const bool is_required = import->all_buckets && !source.continues;
    const auto report = [&](const std::string& text, const char* advice) {
      check.is_complete = false;
      if (is_required)
        check.errors.push_back(text + advice);
      else
        fmt::print(stderr, "warning: {}\n", printable(text));
    };
    const auto list = client.call(api::kListImportSourceBuckets, {import->bucket});
    if (!list) {
      report("cannot check the source for new buckets: " + list.error().message,
             ". Then repeat this command, or omit the check with --ignore-new-buckets");
      return;
    }
    std::vector<std::string> missing;
    for (const std::string& name : list->buckets) {
      listed.insert(name);
      if (source.known.insert(name).second) missing.push_back(name);
    }
    if (!missing.empty())
      report(new_buckets_text(import->endpoint, std::move(missing)),
             ". Repeat `predastore import start` to add new buckets, or leave them out with "
             "--ignore-new-buckets");
  }
}

}  // namespace

CommandResult<NewBucketCheck> check_new_buckets(ImportClient& client,
                                                const std::vector<std::string>& finishing) {
  PREDA_TRY(const api::ImportList list, client.call(api::kListImports));
  const std::set<std::string> selected{finishing.begin(), finishing.end()};
  std::map<std::string, ImportedSource> sources;
  for (const api::BucketImport& import : list.imports) {
    ImportedSource& source = sources[import.endpoint];
    source.known.insert(import.source_bucket);
    if (import.active && selected.contains(import.bucket))
      source.finishing.push_back(&import);
    else if (import.all_buckets)
      source.continues = true;
  }
  NewBucketCheck check;
  for (auto& [endpoint, source] : sources) check_imported_source(client, source, check);
  return check;
}

}  // namespace predastore::cli
