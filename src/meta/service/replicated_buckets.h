#pragma once

#include <string>
#include <utility>
#include <vector>

#include "env/environment.h"
#include "meta/bucket_service.h"
#include "meta/client/write_contexts.h"
#include "meta/service/proposer.h"
#include "meta/service/query_client.h"

namespace predastore::meta {

// Buckets by commands and queries to whichever replica leads.
class ReplicatedBuckets : public virtual BucketService {
 public:
  // All outlive this.
  ReplicatedBuckets(Environment env, Proposer& proposer, QueryClient& queries,
                    WriteContexts& contexts)
      : env_(std::move(env)), proposer_(proposer), queries_(queries), contexts_(contexts) {}

  Task<Result<BucketRecord>> create_bucket(BucketRecord bucket, WriteDeadline deadline) override;
  Task<Result<BucketRecord>> create_bucket_with(BucketRecord bucket, BucketDocuments documents,
                                                WriteDeadline deadline) override;
  Task<Result<void>> delete_bucket(std::string bucket, WriteDeadline deadline) override;
  Task<Result<BucketRecord>> get_bucket(std::string bucket, Instant deadline) override;
  Task<Result<std::vector<BucketRecord>>> list_buckets(Instant deadline) override;
  Task<Result<BucketPage>> bucket_page(BucketQuery wanted, Instant deadline) override;
  Task<Result<BucketRecord>> set_bucket_options(BucketOptions options, Instant deadline) override;
  Task<Result<std::vector<BucketUse>>> bucket_uses(std::uint32_t largest,
                                                   Instant deadline) override;
  Task<Result<BucketDocument>> get_bucket_document(std::string bucket, std::string name,
                                                   Instant deadline) override;
  Task<Result<void>> set_bucket_document(BucketDocumentChange change,
                                         WriteDeadline deadline) override;

 private:
  Task<Result<bool>> has_reached(FeatureLevel level, Instant deadline);

  Environment env_;
  Proposer& proposer_;
  QueryClient& queries_;
  WriteContexts& contexts_;
  FeatureLevel level_ = FeatureLevel::first;  // as last seen; it never falls
};

}  // namespace predastore::meta
