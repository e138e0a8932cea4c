#pragma once

#include <algorithm>

#include "copy/settings/bucket_settings.h"

namespace predastore::importer {

class SourceLeases;

// The parts of a node that serve an operator's request. They outlive its task.
struct ControlContext {
  Environment env;
  meta::MetaService& meta;
  kms::KeyService* keys = nullptr;
  access::AccessStore* identities = nullptr;
  SourceLeases* sources = nullptr;
  RsConfig new_bucket_rs{};
  Instant not_after = kNever;

  // Of one call to the metadata.
  Instant deadline() const { return std::min(not_after, env.clock.now() + 10s); }
  SettingsTarget settings_target() const { return {env, meta, keys, *identities}; }
};

}  // namespace predastore::importer
