#include <openssl/crypto.h>

#include <csignal>

#include "cli/server/minio_command.h"

// Of jemalloc: memory that is free goes back to the system within seconds, and few threads share
// few arenas, so that what a node holds is what it uses. Half a second instead of five saves 5 MiB
// of 140, and costs large PUTs a tenth of their CPU time: the pages of their buffers are made anew.
// Where transparent huge pages are always enabled, they would enlarge an idle server by half.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf =
    "dirty_decay_ms:5000,muzzy_decay_ms:0,narenas:4,background_thread:true,thp:never";
}

int main(int argc, char** argv) {
  // A peer or client that is gone is an error of the write, not the end of the process.
  std::signal(SIGPIPE, SIG_IGN);
  // The threads of broker connections are not joined, and may still use OpenSSL during exit.
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
  return predastore::cli::run_by_name(argc, argv);
}
