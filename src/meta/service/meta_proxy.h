#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "env/call_on.h"
#include "meta/meta_service.h"
#include "meta/service/object_reads.h"

namespace predastore::meta {

// The metadata for a gateway on another loop than the service's own. Objects and uploads are looked
// up by `queries`, and every other call is made there. Used on one loop.
class MetaProxy final : public virtual BucketService,
                        public ObjectReads,
                        public virtual SettingsService {
 public:
  // `meta` is used on the loop `home`, and `queries` on that of this. Both outlive this.
  MetaProxy(Executor home, MetaService& meta, QuerySource& queries)
      : ObjectReads(queries), home_(std::move(home)), meta_(meta) {}

  Task<Result<NamedLayouts>> layouts_of(std::vector<std::string> chunk_keys,
                                        Instant deadline) override {
    return ask(&LayoutReader::layouts_of, std::move(chunk_keys), deadline);
  }
  Task<Result<BucketRecord>> create_bucket(BucketRecord bucket, WriteDeadline deadline) override {
    return ask(&BucketService::create_bucket, std::move(bucket), std::move(deadline));
  }
  Task<Result<BucketRecord>> create_bucket_with(BucketRecord bucket, BucketDocuments documents,
                                                WriteDeadline deadline) override {
    return ask(&BucketService::create_bucket_with, std::move(bucket), std::move(documents),
               std::move(deadline));
  }
  Task<Result<void>> delete_bucket(std::string bucket, WriteDeadline deadline) override {
    return ask(&BucketService::delete_bucket, std::move(bucket), std::move(deadline));
  }
  Task<Result<BucketRecord>> get_bucket(std::string bucket, Instant deadline) override {
    return ask(&BucketService::get_bucket, std::move(bucket), deadline);
  }
  Task<Result<std::vector<BucketRecord>>> list_buckets(Instant deadline) override {
    return ask(&BucketService::list_buckets, deadline);
  }
  Task<Result<BucketPage>> bucket_page(BucketQuery wanted, Instant deadline) override {
    return ask(&BucketService::bucket_page, std::move(wanted), deadline);
  }
  Task<Result<BucketRecord>> set_bucket_options(BucketOptions options, Instant deadline) override {
    return ask(&BucketService::set_bucket_options, std::move(options), deadline);
  }
  Task<Result<std::vector<BucketUse>>> bucket_uses(std::uint32_t largest,
                                                   Instant deadline) override {
    return ask(&BucketService::bucket_uses, largest, deadline);
  }
  Task<Result<BucketDocument>> get_bucket_document(std::string bucket, std::string name,
                                                   Instant deadline) override {
    return ask(&BucketService::get_bucket_document, std::move(bucket), std::move(name), deadline);
  }
  Task<Result<void>> set_bucket_document(BucketDocumentChange change,
                                         WriteDeadline deadline) override {
    return ask(&BucketService::set_bucket_document, std::move(change), std::move(deadline));
  }
  Task<Result<WriteContext>> write_context(std::string bucket, Instant deadline) override {
    return ask(&ObjectService::write_context, std::move(bucket), deadline);
  }
  Task<Result<WriteContext>> fetch_write_context(std::string bucket, Instant deadline) override {
    return ask(&ObjectService::fetch_write_context, std::move(bucket), deadline);
  }
  Task<Result<ObjectRecord>> put_object(PutObject command, WriteDeadline deadline) override {
    return ask(&ObjectService::put_object, std::move(command), std::move(deadline));
  }
  Task<Result<void>> delete_objects(std::string bucket, std::vector<std::string> keys,
                                    Precondition precondition, WriteDeadline deadline) override {
    return ask(&ObjectService::delete_objects, std::move(bucket), std::move(keys),
               std::move(precondition), std::move(deadline));
  }
  Task<Result<void>> set_tagging(std::string bucket, std::string key, std::string tagging,
                                 WriteDeadline deadline) override {
    return ask(&ObjectService::set_tagging, std::move(bucket), std::move(key), std::move(tagging),
               std::move(deadline));
  }
  Task<Result<void>> rename_object(RenameObject command, WriteDeadline deadline) override {
    return ask(&ObjectService::rename_object, std::move(command), std::move(deadline));
  }
  Task<Result<UploadRecord>> create_upload(UploadRecord upload, WriteDeadline deadline) override {
    return ask(&ObjectService::create_upload, std::move(upload), std::move(deadline));
  }
  Task<Result<PartRecord>> put_part(PutPart command, WriteDeadline deadline) override {
    return ask(&ObjectService::put_part, std::move(command), std::move(deadline));
  }
  Task<Result<ObjectRecord>> complete_upload(CompleteUpload command,
                                             WriteDeadline deadline) override {
    return ask(&ObjectService::complete_upload, std::move(command), std::move(deadline));
  }
  Task<Result<void>> abort_upload(std::string bucket, std::string key, std::string upload_id,
                                  WriteDeadline deadline) override {
    return ask(&ObjectService::abort_upload, std::move(bucket), std::move(key),
               std::move(upload_id), std::move(deadline));
  }
  Task<Result<OpenUploads>> open_uploads(std::int64_t old_before_ms, Instant deadline) override {
    return ask(&ObjectService::open_uploads, old_before_ms, deadline);
  }
  Task<Result<void>> hold_garbage(std::vector<ObjectId> last_ids, Instant deadline) override {
    return ask(&ObjectService::hold_garbage, std::move(last_ids), deadline);
  }
  Task<Result<void>> set_cluster_options(ClusterOptions options, Instant deadline) override {
    return ask(&SettingsService::set_cluster_options, options, deadline);
  }
  Task<Result<void>> put_setting(std::string name, std::string value, Instant deadline) override {
    return ask(&SettingsService::put_setting, std::move(name), std::move(value), deadline);
  }
  Task<Result<std::optional<std::string>>> get_setting(std::string name,
                                                       Instant deadline) override {
    return ask(&SettingsService::get_setting, std::move(name), deadline);
  }
  Task<Result<void>> change_setting(SettingChange change, Instant deadline) override {
    return ask(&SettingsService::change_setting, std::move(change), deadline);
  }
  Task<Result<SettingPage>> list_settings(std::string prefix, std::string after,
                                          std::uint32_t max_entries, Instant deadline) override {
    return ask(&SettingsService::list_settings, std::move(prefix), std::move(after), max_entries,
               deadline);
  }

 private:
  template <class T, class Service, class... Values>
  Task<T> ask(Task<T> (Service::*method)(Values...), std::type_identity_t<Values>... values) {
    Service& service = meta_;
    auto call = [&service, method, held = std::tuple<Values...>(std::move(values)...)]() mutable {
      return std::apply([&](Values&... each) { return (service.*method)(std::move(each)...); },
                        held);
    };
    return call_on(home_, std::move(call));
  }

  Executor home_;
  MetaService& meta_;
};

}  // namespace predastore::meta
