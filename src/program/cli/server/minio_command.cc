#include "cli/server/minio_command.h"

#include <algorithm>
#include <filesystem>

#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/server/health_check.h"

namespace predastore::cli {
namespace {

int run_mc(int argc, const char* const* argv) {
  CommandLine line;
  std::vector<std::string> words;
  line.option("WORD", words, "");
  // These have no effect: the check needs no configuration, and trusts the node's certificate.
  line.ignore_flags("-q,--quiet,--no-color,--insecure,--cluster-read");
  line.text("-C,--config-dir", "");
  if (!line.parse({argv + 1, argv + argc})) words.clear();
  // The message omits the arguments, because those of `mc alias set` include a secret.
  if (words != std::vector<std::string>{"ready", "local"})
    return fail(kExitFailed,
                "this `mc` supports only `mc ready local`. Run other commands with MinIO's client "
                "in a separate container, or declare buckets in PREDASTORE_BUCKETS");
  return wait_until_healthy();
}

}  // namespace

int run_by_name(int argc, const char* const* argv) {
  if (argc > 0 && std::filesystem::path{argv[0]}.filename() == "mc") return run_mc(argc, argv);
  std::vector<std::string> words = translate_minio_command({argv, argv + argc});
  if (!words.empty()) words.erase(words.begin());
  return run(std::move(words));
}

std::vector<std::string> translate_minio_command(std::vector<std::string> words) {
  if (words.size() < 2) return words;
  if (words[1] == "minio") words.erase(words.begin() + 1);
  auto word = words.begin() + 1;
  for (; word != words.end(); ++word) {
    if ((*word == "-S" || *word == "--certs-dir") && word + 1 != words.end()) {
      ++word;
    } else if (*word != "--quiet" && *word != "--json" && *word != "--anonymous" &&
               !word->starts_with("--certs-dir=")) {
      break;
    }
  }
  if (word != words.end() && *word == "server") std::rotate(words.begin() + 1, word, word + 1);
  return words;
}

}  // namespace predastore::cli
