#pragma once

#include <algorithm>

#include "copy/settings/bucket_settings.h"

// Checks and fences a bucket that receives a copy.
namespace predastore::copy {

class OrderSender;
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
  OrderSender* orders = nullptr;  // these two only of the import
  DirectoryAccess* directories = nullptr;

  // Of one call to the metadata.
  Instant deadline() const { return std::min(not_after, env.clock.now() + 10s); }
  SettingsTarget settings_target() const { return {env, meta, keys, *identities}; }
};

// Also converts the endpoint to its stored form, and finds the node that has the directories.
Task<Result<void>> validate_source(ControlContext context, SourceSpec* source);
// What keeps an existing bucket from being a destination. Empty if nothing does.
Task<Result<std::string>> describe_contents(ControlContext context, BucketRecord bucket);

// The node whose S3 address is `endpoint`. A load balancer is not recognized.
std::optional<std::string> node_at_endpoint(const std::string& endpoint,
                                            const std::vector<NodeRecord>& nodes);

// The deadline of a write by the import that has read `bucket`.
meta::WriteDeadline import_deadline(const BucketRecord& bucket, Instant deadline);

// These two fail with Reason::import_fenced if the bucket's import epoch has changed.
Task<Result<BucketRecord>> advance_epoch(meta::MetaService& meta, BucketRecord bucket,
                                         Instant deadline);
Task<Result<void>> abort_staged(meta::MetaService& meta, BucketRecord bucket, Instant deadline);

}  // namespace predastore::copy
