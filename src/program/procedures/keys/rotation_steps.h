#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "config/config.h"
#include "crypto/certificates.h"
#include "env/config_files.h"

namespace predastore::procedures {

// Every member must accept a connection with the files that this node has after the step.
struct MemberCheck {
  crypto::CertificatePair identity;
  std::string ca_pem;
  const char* previous_step = "";
  bool omits_self = false;
};

// The steps that move one node to the CA in `ca_directory`. Each can be repeated after a crash.
class CaRotation {
 public:
  using CheckMembers = std::function<Result<void>(const MemberCheck&)>;

  CaRotation(ConfigFiles& disk, const node::Config& config, std::string ca_directory,
             CheckMembers check_members);

  // In place of the directory, for a CA that is derived from the cluster secret.
  void set_authority(crypto::CertificateAuthority authority) { derived_ = std::move(authority); }

  Result<void> trust();
  // Without a `certificate_file`, the new CA's key issues the certificate.
  Result<void> switch_keys(const std::string& certificate_file, std::int64_t now_ms);
  Result<void> finish();

 private:
  Result<void> load();
  Result<crypto::CertificatePair> load_pair(const std::string& certificate_file,
                                            const std::string& key_file) const;
  Result<crypto::CertificatePair> load_supplied(const std::string& file, std::int64_t now_ms) const;

  ConfigFiles& disk_;
  const node::Config& config_;
  std::string ca_directory_;
  std::optional<crypto::CertificateAuthority> derived_;
  CheckMembers check_members_;
  std::string trusted_;  // the node's ca.pem
  std::string new_ca_;
  std::string old_cas_;
};

}  // namespace predastore::procedures
