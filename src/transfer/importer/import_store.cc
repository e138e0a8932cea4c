#include "importer/import_store.h"

#include <map>
#include <utility>

#include "copy/control.h"
#include "meta/client/requests.h"
#include "meta/imports.h"
#include "meta/settings.h"

namespace predastore::importer {
namespace {

constexpr std::size_t kDifferencePageBytes = 60'000;  // a stored document has at most 64 KiB
constexpr int kPagesPerCommand = 8;

template <class T>
Result<T> decode_stored(const std::string& text, const std::string& bucket) {
  T value;
  if (decode_json(text, value)) return value;
  return make_error(ErrorCode::Corruption, "cannot decode the import state of bucket " + bucket);
}

std::vector<std::string> encode_pages(std::vector<copy::Difference> differences) {
  std::vector<std::string> pages;
  copy::DifferencePage page;
  std::size_t page_bytes = 0;
  for (copy::Difference& difference : differences) {
    const std::size_t bytes = encode_json(difference).size() + 1;
    if (page_bytes + bytes > kDifferencePageBytes) {
      pages.push_back(encode_json(std::exchange(page, {})));
      page_bytes = 0;
    }
    page_bytes += bytes;
    page.differences.push_back(std::move(difference));
  }
  if (page_bytes > 0) pages.push_back(encode_json(page));
  return pages;
}

}  // namespace

// Specs first: an import that ends in between is then listed with its final progress.
Task<Result<std::vector<BucketImport>>> ImportStore::list(Instant deadline) {
  PREDA_CO_TRY(const auto spec_list, co_await meta::settings::kImportSpec.list(meta_, deadline));
  PREDA_CO_TRY(const auto states, co_await meta::settings::kImportProgress.list(meta_, deadline));
  const std::map<std::string, std::string> specs{spec_list.begin(), spec_list.end()};
  std::vector<BucketImport> imports;
  for (const auto& [bucket, text] : states) {
    BucketImport found{bucket, {}, {}};
    PREDA_CO_TRY(found.progress, decode_stored<ImportProgress>(text, bucket));
    if (!found.progress.has_ended()) {
      const auto spec = specs.find(bucket);
      if (spec == specs.end()) continue;  // it has started in between
      PREDA_CO_TRY(found.spec, decode_stored<ImportSpec>(spec->second, bucket));
    }
    imports.push_back(std::move(found));
  }
  co_return imports;
}

Task<Result<std::optional<BucketImport>>> ImportStore::find(std::string bucket, Instant deadline) {
  PREDA_CO_TRY(const auto spec, co_await meta::settings::kImportSpec.get(meta_, deadline, bucket));
  PREDA_CO_TRY(const auto state,
               co_await meta::settings::kImportProgress.get(meta_, deadline, bucket));
  std::optional<BucketImport> found;
  if (!state) co_return found;
  PREDA_CO_TRY(auto progress, decode_stored<ImportProgress>(*state, bucket));
  if (!spec && !progress.has_ended()) co_return found;
  found = BucketImport{bucket, {}, std::move(progress)};
  if (!found->progress.has_ended()) {
    PREDA_CO_TRY(found->spec, decode_stored<ImportSpec>(*spec, bucket));
  }
  co_return found;
}

Task<Result<copy::DifferencePage>> ImportStore::differences(std::string bucket, std::uint32_t page,
                                                            Instant deadline) {
  std::string id = meta::difference_page_id(bucket, page);
  PREDA_CO_TRY(const auto text,
               co_await meta::settings::kImportDifferences.get(meta_, deadline, std::move(id)));
  if (!text)
    co_return make_error(ErrorCode::NotFound,
                         "a new comparison has replaced the differences of bucket " + bucket);
  co_return decode_stored<copy::DifferencePage>(*text, bucket);
}

Task<Result<void>> ImportStore::begin(BucketRecord bucket, ImportSpec spec, ImportProgress progress,
                                      Instant deadline) {
  meta::pb::BeginImport command;
  command.set_bucket(bucket.name);
  command.set_spec(encode_json(spec));
  command.set_progress(encode_json(progress));
  bucket.import_epoch = {};
  co_return co_await meta_.submit(std::move(command), copy::import_deadline(bucket, deadline));
}

// Compares decoded values, because another release may have encoded the stored one.
Task<Result<void>> ImportStore::replace_spec(std::string bucket, ImportSpec expected,
                                             ImportSpec spec, Instant deadline) {
  const auto change = [&](std::optional<std::string> stored) -> Result<std::optional<std::string>> {
    const auto current = decode_stored<ImportSpec>(stored.value_or(""), bucket);
    if (!current || *current != expected)
      return make_error(ErrorCode::Conflict, "the import of bucket " + bucket + " has changed");
    return std::optional{encode_json(spec)};
  };
  co_return co_await meta::settings::kImportSpec.update(meta_, change, deadline, bucket);
}

// The new epoch keeps the workers from staging further uploads.
Task<Result<void>> ImportStore::end(BucketRecord bucket, ImportProgress progress, Instant deadline,
                                    std::vector<copy::Difference> added) {
  PREDA_CO_TRY(const BucketRecord fenced,
               co_await copy::advance_epoch(meta_, std::move(bucket), deadline));
  PREDA_CO_CHECK(co_await copy::abort_staged(meta_, fenced, deadline));
  PREDA_CO_CHECK(co_await store_pages(fenced, progress, std::move(added), deadline));
  meta::pb::EndImport command;
  command.set_bucket(fenced.name);
  command.set_progress(encode_json(progress));
  co_return co_await meta_.submit(std::move(command), copy::import_deadline(fenced, deadline));
}

// Order of writes: the pages, then the progress that counts them. After a crash in between, the
// next save replaces the pages that are not counted.
Task<Result<std::uint32_t>> ImportStore::save(BucketRecord bucket, ImportProgress progress,
                                              std::vector<copy::Difference> added,
                                              Instant deadline) {
  PREDA_CO_CHECK(co_await store_pages(bucket, progress, std::move(added), deadline));
  meta::pb::UpdateImport command;
  command.set_bucket(bucket.name);
  command.set_first_page(progress.difference_pages);
  command.set_progress(encode_json(progress));
  PREDA_CO_CHECK(
      co_await meta_.submit(std::move(command), copy::import_deadline(bucket, deadline)));
  co_return progress.difference_pages;
}

Task<Result<void>> ImportStore::store_pages(const BucketRecord& bucket, ImportProgress& progress,
                                            std::vector<copy::Difference> added, Instant deadline) {
  std::vector<std::string> pages = encode_pages(std::move(added));
  for (auto page = pages.begin(); page != pages.end();) {
    meta::pb::UpdateImport command;
    command.set_bucket(bucket.name);
    command.set_first_page(progress.difference_pages);
    for (; page != pages.end() && command.pages_size() < kPagesPerCommand; ++page) {
      command.add_pages(std::move(*page));
      ++progress.difference_pages;
    }
    PREDA_CO_CHECK(
        co_await meta_.submit(std::move(command), copy::import_deadline(bucket, deadline)));
  }
  co_return Result<void>{};
}

}  // namespace predastore::importer
