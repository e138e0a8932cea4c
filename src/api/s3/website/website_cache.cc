#include "s3/website/website_cache.h"

#include <utility>

#include "s3/error_translation.h"

namespace predastore::s3 {

Task<S3Result<WebsiteCache::WebsitePtr>> WebsiteCache::find(access::BucketAccessPtr bucket,
                                                            Instant deadline) {
  constexpr std::size_t kCacheBytes = std::size_t{4} << 20;
  constexpr std::size_t kEntryBytes = 512;
  if (const auto found = entries_.find(bucket->name); found != entries_.end()) {
    const Entry& cached = found->second;
    if (cached.incarnation == bucket->incarnation && cached.changes >= bucket->changes)
      co_return cached.site;
  }
  PREDA_CO_TRY(const meta::BucketDocument document,
               as_s3(co_await buckets_.get_bucket_document(bucket->name, "website", deadline)));
  if (loaded_bytes_ > kCacheBytes) {
    entries_.clear();
    loaded_bytes_ = 0;
  }
  Entry entry{document.incarnation, document.changes};
  if (document.value) {
    PREDA_CO_TRY(Website site, read_website(*document.value));
    entry.site = std::make_shared<const Website>(std::move(site));
    loaded_bytes_ += document.value->size();
  }
  loaded_bytes_ += kEntryBytes;
  entries_.insert_or_assign(bucket->name, entry);
  co_return entry.site;
}

}  // namespace predastore::s3
