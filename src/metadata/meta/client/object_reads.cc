#include <google/protobuf/arena.h>

#include <utility>

#include "meta/client/requests.h"
#include "meta/object_service.h"
#include "meta/service/answers.h"

namespace predastore::meta {
namespace {

pb::GetObject get_object_query(const std::string& bucket, const std::string& key,
                               std::uint64_t first_byte, std::uint64_t last_byte,
                               std::string version_id) {
  pb::GetObject query;
  query.set_bucket(bucket);
  query.set_key(key);
  query.set_first_byte(first_byte);
  query.set_last_byte(last_byte);
  query.set_version_id(std::move(version_id));
  return query;
}

Task<Result<ObjectAndLayouts>> find_object(Client* client, pb::GetObject wanted, Instant deadline) {
  PREDA_CO_TRY(auto response, co_await client->fetch(std::move(wanted), deadline));
  ObjectAndLayouts found;
  PREDA_CO_TRY(found.record, from_message(response.object()));
  PREDA_CO_TRY(found.layouts, records_of(response.layouts()));
  found.is_truncated = response.is_truncated();
  found.has_some_parts = response.has_some_parts();
  found.parts_begin = response.parts_begin();
  found.inline_bytes = std::move(*response.mutable_inline_bytes());
  co_return found;
}

}  // namespace

Task<Result<ObjectAndLayouts>> ObjectService::get_object(std::string bucket, std::string key,
                                                         std::uint64_t first_byte,
                                                         std::uint64_t last_byte, Instant deadline,
                                                         std::string version_id) {
  pb::GetObject wanted =
      get_object_query(bucket, key, first_byte, last_byte, std::move(version_id));
  return find_object(this, std::move(wanted), deadline);
}

Task<Result<ObjectAndLayouts>> ObjectService::get_listed(std::string bucket, std::string key,
                                                         std::string version_id,
                                                         RetainedId retained_id,
                                                         std::uint64_t last_byte,
                                                         Instant deadline) {
  pb::GetObject wanted = get_object_query(bucket, key, 0, last_byte, std::move(version_id));
  wanted.set_retained_id(retained_id.value());
  return find_object(this, std::move(wanted), deadline);
}

Task<Result<ObjectAndLayouts>> ObjectService::get_some_parts(std::string bucket, std::string key,
                                                             std::uint64_t first_byte,
                                                             std::uint64_t last_byte,
                                                             Instant deadline,
                                                             std::string version_id) {
  pb::GetObject wanted =
      get_object_query(bucket, key, first_byte, last_byte, std::move(version_id));
  wanted.set_some_parts(true);
  return find_object(this, std::move(wanted), deadline);
}

Task<Result<ObjectAndLayouts>> ObjectService::get_part(std::string bucket, std::string key,
                                                       PartNumber number, Instant deadline,
                                                       std::string version_id) {
  pb::GetObject wanted = get_object_query(bucket, key, 0, ~std::uint64_t{0}, std::move(version_id));
  wanted.set_some_parts(true);
  wanted.set_part_number(number.value());
  return find_object(this, std::move(wanted), deadline);
}

Task<Result<ListPage>> ObjectService::list_objects(ListQuery list, Instant deadline) {
  pb::Query request;
  pb::ListObjects* message = request.mutable_list_objects();
  message->set_bucket(list.bucket);
  message->set_prefix(list.prefix);
  message->set_delimiter(list.delimiter);
  message->set_start_after(list.start_after);
  message->set_max_entries(list.max_entries);
  google::protobuf::Arena arena;  // thousands of small messages come and go at once
  auto* answer = google::protobuf::Arena::CreateMessage<pb::QueryAnswer>(&arena);
  PREDA_CO_CHECK(co_await query(std::move(request), deadline, *answer));
  const pb::ObjectPage& found = answer->object_page();
  ListPage page;
  page.objects.reserve(static_cast<std::size_t>(found.objects_size()));
  for (const pb::ListedObject& object : found.objects()) {
    PREDA_CO_TRY(ObjectRecord record, from_message(object.object()));
    page.objects.push_back({object.key(), std::move(record)});
  }
  page.common_prefixes = strings_of(found.common_prefixes());
  page.is_truncated = found.is_truncated();
  page.next_start_after = found.next_start_after();
  co_return page;
}

Task<Result<UploadRecord>> ObjectService::get_upload(std::string bucket, std::string key,
                                                     std::string upload_id, Instant deadline) {
  pb::GetUpload request;
  request.set_bucket(bucket);
  request.set_key(key);
  request.set_upload_id(upload_id);
  return decoded(fetch(std::move(request), deadline));
}

Task<Result<ListPartsPage>> ObjectService::list_parts(std::string bucket, std::string key,
                                                      std::string upload_id,
                                                      std::uint32_t after_part,
                                                      std::uint32_t max_entries, Instant deadline) {
  pb::ListParts request;
  request.set_bucket(bucket);
  request.set_key(key);
  request.set_upload_id(upload_id);
  request.set_after_part(after_part);
  request.set_max_entries(max_entries);
  PREDA_CO_TRY(const auto found, co_await fetch(std::move(request), deadline));
  ListPartsPage page;
  PREDA_CO_TRY(page.upload, from_message(found.upload()));
  PREDA_CO_TRY(page.parts, records_of(found.parts()));
  page.is_truncated = found.is_truncated();
  co_return page;
}

Task<Result<ListUploadsPage>> ObjectService::list_uploads(ListUploadsQuery list, Instant deadline) {
  pb::ListUploads request;
  request.set_bucket(list.bucket);
  request.set_prefix(list.prefix);
  request.set_delimiter(list.delimiter);
  request.set_key_marker(list.key_marker);
  request.set_upload_id_marker(list.upload_id_marker);
  request.set_max_entries(list.max_entries);
  PREDA_CO_TRY(const auto found, co_await fetch(std::move(request), deadline));
  ListUploadsPage page;
  PREDA_CO_TRY(page.uploads, records_of(found.uploads()));
  page.common_prefixes = strings_of(found.common_prefixes());
  page.is_truncated = found.is_truncated();
  page.next_key_marker = found.next_key_marker();
  page.next_upload_id_marker = found.next_upload_id_marker();
  co_return page;
}

}  // namespace predastore::meta
