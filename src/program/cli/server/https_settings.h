#pragma once

#include "cli/server/variables.h"
#include "config/config.h"

// HTTPS and trusted proxies from the environment. They are not saved in the configuration file, so
// removing a variable ends its effect.
namespace predastore::cli {

inline constexpr const char* kTlsCertificateVariable = "PREDASTORE_TLS_CERTIFICATE_FILE";
inline constexpr const char* kMinioCertificateFile = "public.crt";

Result<void> load_https_settings(Variables& variables, node::StartupOptions& startup);
// Uses public.crt and private.key. Changes nothing if the path is empty or neither file exists.
Result<void> load_certs_directory(const std::string& directory, node::StartupOptions& startup);
// Overrides the settings of the file with those in `config.startup`.
void apply_https_settings(node::Config& config);

}  // namespace predastore::cli
