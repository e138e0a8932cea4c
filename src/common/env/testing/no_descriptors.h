#pragma once

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/assert.h"

namespace predastore::testing {

// This process can open no file for as long as one of these lives.
class NoDescriptors {
 public:
  NoDescriptors() {
    PREDA_ASSERT(::getrlimit(RLIMIT_NOFILE, &before_) == 0);
    const int lowest_free = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    PREDA_ASSERT(lowest_free >= 0);
    ::close(lowest_free);
    const rlimit none{static_cast<rlim_t>(lowest_free), before_.rlim_max};
    PREDA_ASSERT(::setrlimit(RLIMIT_NOFILE, &none) == 0);
  }
  ~NoDescriptors() { PREDA_ASSERT(::setrlimit(RLIMIT_NOFILE, &before_) == 0); }
  NoDescriptors(const NoDescriptors&) = delete;
  NoDescriptors& operator=(const NoDescriptors&) = delete;

 private:
  rlimit before_{};
};

}  // namespace predastore::testing
