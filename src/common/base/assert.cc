#include "base/assert.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdio>
#include <cstdlib>

#include "base/last_words.h"

namespace predastore {
namespace {

std::atomic<void (*)()> flush_before_abort{nullptr};

}  // namespace

void call_before_abort(void (*flush)()) noexcept { flush_before_abort = flush; }

void assertion_failed(const char* expression, const char* file, int line) noexcept {
  if (auto* flush = flush_before_abort.exchange(nullptr)) flush();
  std::array<char, 1024> text;
  const int size =
      std::snprintf(text.data(), text.size(), "predastore: assertion failed: %s at %s:%d\n",
                    expression, file, line);
  if (size > 0)
    write_last_words({text.data(), std::min(text.size() - 1, static_cast<std::size_t>(size))});
  std::abort();
}

}  // namespace predastore
