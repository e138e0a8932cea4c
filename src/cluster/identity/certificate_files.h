#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "crypto/certificates.h"
#include "env/environment.h"
#include "env/sync.h"

namespace predastore::node {

// A certificate and its key in files that somebody else renews: that of S3, and that of the node.
// New ones are in use within kCertificateLookEvery, or at once after look_now(): connections that
// are made from then on see them, those that exist go on undisturbed. A pair that cannot be used
// (also one of which only half is there yet) is logged and left out of account; the old one stays.
// Used on one loop.
class CertificateFiles {
 public:
  using Use = std::function<Result<void>(const crypto::CertificatePair&)>;

  // `kind` is for the log: "S3", "node".
  CertificateFiles(Environment env, std::string kind, std::string certificate_file,
                   std::string key_file);

  // What is in the files now. NotFound, InvalidArgument.
  Task<Result<crypto::CertificatePair>> load();
  // After load(), until stop(). `use` is told of each new pair.
  Task<void> watch(Use use);
  void look_now();
  void stop();
  // Expiry of the certificate in use, since 1970; 0 if it is unknown.
  std::int64_t expiry_ms() const { return expiry_ms_; }

 private:
  void record_expiry();
  Task<Result<crypto::CertificatePair>> read();
  Task<void> look(const Use* use);  // the caller's, which waits for this

  Environment env_;
  std::string kind_;
  std::string certificate_file_;
  std::string key_file_;
  crypto::CertificatePair seen_;  // used or refused
  std::int64_t expiry_ms_ = 0;
  Signal wake_;
  bool is_asked_ = false;
  bool is_stopping_ = false;
};

inline constexpr Duration kCertificateLookEvery = 2s;

}  // namespace predastore::node
