#pragma once

#include <string>

#include "crypto/certificates.h"
#include "env/config_files.h"
#include "kms/keyring_file.h"

namespace predastore::procedures {

// The plaintext of a key file. Only the files of this machine can be encrypted.
Result<std::string> load_private_key(ConfigFiles& disk, const std::string& path);
// ca.pem and ca.key of a directory.
Result<crypto::CertificateAuthority> load_authority(const std::string& directory,
                                                    ConfigFiles& disk = host_files());
Result<kms::Keyring> load_keyring_file(const std::string& path);

}  // namespace predastore::procedures
