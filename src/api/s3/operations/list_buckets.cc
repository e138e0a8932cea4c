#include <utility>

#include "env/blocking.h"
#include "s3/authorization/authorizer.h"
#include "s3/operations/operations.h"

namespace predastore::s3 {
namespace {

constexpr std::size_t kAtOnceMax = 1000;            // buckets that are written down on the loop
constexpr std::uint64_t kBucketMemoryBytes = 1024;  // its record and its part of the document

// The caller's buckets, and one more than requested if the listing is truncated.
Task<S3Result<std::vector<BucketRecord>>> visible_buckets(Call& call, BucketListing listing) {
  constexpr std::uint32_t kPageEntries = 1000;
  Permit& permit = call.permit;
  const Instant deadline = call.deadline();
  meta::BucketQuery query{listing.prefix, listing.region, listing.resume_after,
                          listing.max_buckets + 1};
  std::vector<BucketRecord> visible;
  while (true) {
    PREDA_CO_TRY(auto page, as_s3(co_await call.buckets().bucket_page(query, deadline)));
    for (BucketRecord& bucket : page.buckets) {
      query.after = bucket.name;
      if (permit.identity().is_mirrored && !bucket.is_standby) continue;
      if (access::owning_account(permit.state(), bucket.owner) != permit.bucket_account()) continue;
      if (permit.filters_buckets()) {
        const auto found =
            co_await call.authorizer.find_bucket(bucket.name, Freshness::cached, deadline);
        if (!found && found.error().code != S3Code::NoSuchBucket) co_return found.error();
        if (!found || !permit.may_see(**found)) continue;
      }
      visible.push_back(std::move(bucket));
      if (visible.size() > listing.max_buckets) co_return visible;
    }
    if (!page.is_truncated || page.buckets.empty()) co_return visible;
    query.max_entries = kPageEntries;
  }
}

}  // namespace

Task<S3Result<Reply>> list_buckets(Call& call) {
  PREDA_CO_TRY(BucketListing listing, parse_bucket_listing(call.query));
  PREDA_CO_CHECK(co_await call.reserve(kBucketMemoryBytes * listing.max_buckets));
  PREDA_CO_TRY(auto buckets, co_await visible_buckets(call, listing));
  if (buckets.empty() && listing.prefix.empty() && listing.region.empty() &&
      listing.resume_after.empty()) {
    PREDA_CO_CHECK(call.permit.check_empty_bucket_list());
  }
  const Owner owner = call.permit.owners().bucket;
  const bool is_short = buckets.size() <= kAtOnceMax;
  auto write = [&] { return bucket_listing_xml(listing, std::move(buckets), owner); };
  if (is_short) co_return xml_reply(write());
  std::string document = co_await run_blocking(call.services.env.blocking, std::move(write));
  co_return xml_reply(std::move(document));
}

}  // namespace predastore::s3
