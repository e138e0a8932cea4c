#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "access/identity/identity.h"
#include "env/environment.h"
#include "env/sync.h"
#include "minio_admin/encrypted_body.h"

namespace predastore::minio_admin {

// Derives the keys of encrypted bodies in the thread pool, one at a time, which bounds their memory
// and CPU. One per node, used on the home loop.
class KeyDeriver {
 public:
  // Of the derivations that wait or run. No user or tenant can fill the queue of the others.
  struct Limits {
    std::size_t per_principal = 16;
    std::size_t per_account = 32;
    std::size_t per_node = 48;  // does not reject the first account
  };

  KeyDeriver(const Environment& env, Limits limits)
      : env_(env), limits_(limits), running_(env.clock, 1) {}

  // Unavailable if the queue is full, at the deadline, and after stop().
  Task<Result<BodyKey>> derive(access::IdentityPtr caller, bool is_tenant, KeyParameters parameters,
                               Instant deadline);
  void stop() { is_stopped_ = true; }

  const Executor& home() const { return env_.executor; }  // any thread

 private:
  Task<Result<BodyKey>> derive_in_turn(const crypto::Secret& password,
                                       const KeyParameters& parameters, Instant deadline);

  Environment env_;
  Limits limits_;
  Semaphore running_;
  std::multiset<std::string> principals_;
  std::multiset<std::string> accounts_;
  bool is_stopped_ = false;
};

}  // namespace predastore::minio_admin
