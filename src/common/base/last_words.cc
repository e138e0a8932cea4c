#include "base/last_words.h"

#include <poll.h>
#include <unistd.h>

#include <csignal>

namespace predastore {
namespace {

constexpr int kReaderWithinMs = 1000;
constexpr unsigned kDiskWithinSeconds = 2;

}  // namespace

void write_last_words(std::string_view text) noexcept {
  pollfd output{STDERR_FILENO, POLLOUT, 0};
  if (::poll(&output, 1, kReaderWithinMs) <= 0) return;
  // A file always counts as ready, and writing to it may hang: then the alarm ends the process.
  std::signal(SIGALRM, SIG_DFL);
  ::alarm(kDiskWithinSeconds);
  (void)!::write(STDERR_FILENO, text.data(), text.size());
  ::alarm(0);
}

}  // namespace predastore
