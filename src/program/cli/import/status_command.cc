#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cli/import/import_arguments.h"
#include "cli/import/import_output.h"
#include "cli/import/pass_watch.h"

namespace predastore::cli {

CommandResult<void> wait_for_import_pass(ImportClient& client, const api::ImportList& before,
                                         const std::vector<std::string>& buckets) {
  (void)client.call(api::kChangeImports, {"wake"});  // older servers neither need nor know it
  const Instant since = client.now();
  PassWatch watch{before};
  for (ProgressLine progress;; client.pause_polling(since)) {
    PREDA_TRY(const api::ImportList list, client.list_imports(buckets));
    const std::optional<CommandResult<void>> outcome = watch.observe(list, client.now());
    if (!outcome) {
      progress.show(import_progress_text(list), client.now());
      continue;
    }
    progress.clear();
    print_result(client.is_json(), list, import_list_text(list));
    if (*outcome && !client.is_json() &&
        std::ranges::any_of(list.imports, &api::BucketImport::active))
      fmt::print("Next, stop writes to the source, and run `predastore import finish`.\n");
    return *outcome;
  }
}

CommandResult<void> import_status(const ImportArguments& arguments) {
  ImportClient client{arguments.cluster};
  PREDA_TRY(const api::ImportList list, client.list_imports(arguments.buckets));
  std::vector<std::string> awaited = arguments.buckets;
  for (const api::BucketImport& import : list.imports) {
    if (import.active) awaited.push_back(import.bucket);
  }
  if (arguments.waits && !awaited.empty()) return wait_for_import_pass(client, list, awaited);
  print_result(client.is_json(), list, import_list_text(list));
  return {};
}

}  // namespace predastore::cli
