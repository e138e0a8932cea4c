#include "events/delivery/brokers/tls_files.h"

#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "env/ca_bundle.h"

namespace predastore::notify {
namespace {

Result<std::string> add_memory_file(TlsFiles& files, std::string_view text) {
  const int file = files.descriptors.emplace_back(::memfd_create("pem", MFD_CLOEXEC)).get();
  if (file < 0 || ::write(file, text.data(), text.size()) != std::ssize(text)) {
    return make_error(ErrorCode::Unavailable,
                      "failed to load the certificates: " + std::system_category().message(errno));
  }
  return "/proc/self/fd/" + std::to_string(file);
}

}  // namespace

Result<TlsFiles> TlsFiles::open(const events::Target& target) {
  TlsFiles files;
  if (target.ca_pem.empty()) {
    files.ca_path = find_ca_bundle().value_or("");
  } else {
    PREDA_TRY(files.ca_path, add_memory_file(files, target.ca_pem));
  }
  if (!target.client_cert_pem.empty()) {
    PREDA_TRY(files.identity_path,
              add_memory_file(files, target.client_cert_pem + "\n" + target.client_key_pem));
  }
  return files;
}

}  // namespace predastore::notify
