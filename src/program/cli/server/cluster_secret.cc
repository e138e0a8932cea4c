#include "cli/server/cluster_secret.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <string>
#include <system_error>

#include "cli/server/variables.h"
#include "crypto/key_files.h"
#include "digest/hash.h"

namespace predastore::cli {

// Stored files depend on this derivation, so it never changes.
std::string add_bundle_key(const crypto::Secret& secret) {
  const crypto::Secret key{digest::hmac_sha256(secret.reveal(), "predastore bundle key")};
  crypto::process_bundle_keys().add(key);
  if (const auto recovery = crypto::RecoveryKey::parse(secret.reveal()))
    crypto::add_recovery_key(*recovery);
  return crypto::bundle_key_id(key);
}

void add_bundle_keys_of_environment() {
  Variables variables = Variables::of_process();
  const auto add = [&variables](const char* name) {
    const auto secret = variables.load({name});
    if (secret && !secret->text.empty()) add_bundle_key(crypto::Secret{secret->text});
  };
  add(crypto::kRecoverySecretVariable);
  add("PREDASTORE_CLUSTER_SECRET");
  for (const char* const name : kOtherSecretVariables) add(name);
}

Result<crypto::Secret> load_secret_text(const std::string& file) {
  constexpr std::size_t kSecretMaxBytes = 4096;
  // The error omits the name, in case the secret itself was passed instead of a file.
  const auto failure = [] {
    return make_error(ErrorCode::InvalidArgument, "cannot read the file with the secret: " +
                                                      std::generic_category().message(errno) +
                                                      ". Specify a file, or - for standard input");
  };
  std::string text;
  if (file == "-" && ::isatty(STDIN_FILENO) != 0) {
    char* const line = ::getpass("Recovery secret: ");
    if (line == nullptr) return failure();
    text = line;
    ::explicit_bzero(line, text.size());
  } else {
    const Descriptor input{file == "-" ? ::dup(STDIN_FILENO)
                                       : ::open(file.c_str(), O_RDONLY | O_CLOEXEC)};
    if (input.get() < 0) return failure();
    text.resize(kSecretMaxBytes);
    std::size_t size = 0;
    for (ssize_t count = 1; count != 0 && size < text.size();) {
      count = ::read(input.get(), &text[size], text.size() - size);
      if (count < 0 && errno != EINTR) return failure();
      if (count > 0) size += static_cast<std::size_t>(count);
    }
    if (size == text.size())
      return make_error(ErrorCode::InvalidArgument, "the file is too large to be a secret");
    text.resize(size);
  }
  if (text.starts_with("\xEF\xBB\xBF")) text.erase(0, 3);  // a byte order mark
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  text.erase(0, text.find_first_not_of(" \t\r\n"));
  return crypto::Secret{std::move(text)};
}

}  // namespace predastore::cli
