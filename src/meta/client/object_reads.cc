#include "meta/service/object_reads.h"

#include <google/protobuf/arena.h>

#include <utility>

#include "meta/service/answers.h"

namespace predastore::meta {
namespace {

pb::GetObject get_object_query(const std::string& bucket, const std::string& key,
                               std::uint64_t first_byte, std::uint64_t last_byte) {
  pb::GetObject query;
  query.set_bucket(bucket);
  query.set_key(key);
  query.set_first_byte(first_byte);
  query.set_last_byte(last_byte);
  return query;
}

}  // namespace

Task<Result<ObjectAndLayouts>> ObjectReads::get_object(std::string bucket, std::string key,
                                                       std::uint64_t first_byte,
                                                       std::uint64_t last_byte, Instant deadline) {
  pb::GetObject wanted = get_object_query(bucket, key, first_byte, last_byte);
  return find_object(std::move(wanted), deadline);
}

Task<Result<ObjectAndLayouts>> ObjectReads::get_some_parts(std::string bucket, std::string key,
                                                           std::uint64_t first_byte,
                                                           std::uint64_t last_byte,
                                                           Instant deadline) {
  pb::GetObject wanted = get_object_query(bucket, key, first_byte, last_byte);
  wanted.set_some_parts(true);
  return find_object(std::move(wanted), deadline);
}

Task<Result<ObjectAndLayouts>> ObjectReads::get_part(std::string bucket, std::string key,
                                                     PartNumber number, Instant deadline) {
  pb::GetObject wanted = get_object_query(bucket, key, 0, ~std::uint64_t{0});
  wanted.set_some_parts(true);
  wanted.set_part_number(number.value());
  return find_object(std::move(wanted), deadline);
}

Task<Result<ObjectAndLayouts>> ObjectReads::find_object(pb::GetObject wanted, Instant deadline) {
  pb::Query query;
  *query.mutable_get_object() = std::move(wanted);
  PREDA_CO_TRY(pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  ObjectAndLayouts found;
  PREDA_CO_TRY(found.record, from_message(answer.object().object()));
  PREDA_CO_TRY(found.layouts, records_of(answer.object().layouts()));
  found.is_truncated = answer.object().is_truncated();
  found.has_some_parts = answer.object().has_some_parts();
  found.parts_begin = answer.object().parts_begin();
  found.inline_bytes = std::move(*answer.mutable_object()->mutable_inline_bytes());
  co_return found;
}

Task<Result<ListPage>> ObjectReads::list_objects(ListQuery list, Instant deadline) {
  pb::Query query;
  pb::ListObjects* message = query.mutable_list_objects();
  message->set_bucket(list.bucket);
  message->set_prefix(list.prefix);
  message->set_delimiter(list.delimiter);
  message->set_start_after(list.start_after);
  message->set_max_entries(list.max_entries);
  google::protobuf::Arena arena;  // thousands of small messages come and go at once
  auto* answer = google::protobuf::Arena::CreateMessage<pb::QueryAnswer>(&arena);
  PREDA_CO_CHECK(co_await queries_.query_into(std::move(query), deadline, *answer));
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

Task<Result<UploadRecord>> ObjectReads::get_upload(std::string bucket, std::string key,
                                                   std::string upload_id, Instant deadline) {
  pb::Query query;
  pb::GetUpload* get = query.mutable_get_upload();
  get->set_bucket(bucket);
  get->set_key(key);
  get->set_upload_id(upload_id);
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  co_return from_message(answer.upload());
}

Task<Result<ListPartsPage>> ObjectReads::list_parts(std::string bucket, std::string key,
                                                    std::string upload_id, std::uint32_t after_part,
                                                    std::uint32_t max_entries, Instant deadline) {
  pb::Query query;
  pb::ListParts* list = query.mutable_list_parts();
  list->set_bucket(bucket);
  list->set_key(key);
  list->set_upload_id(upload_id);
  list->set_after_part(after_part);
  list->set_max_entries(max_entries);
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  ListPartsPage page;
  PREDA_CO_TRY(page.upload, from_message(answer.part_page().upload()));
  PREDA_CO_TRY(page.parts, records_of(answer.part_page().parts()));
  page.is_truncated = answer.part_page().is_truncated();
  co_return page;
}

Task<Result<ListUploadsPage>> ObjectReads::list_uploads(ListUploadsQuery list, Instant deadline) {
  pb::Query query;
  pb::ListUploads* message = query.mutable_list_uploads();
  message->set_bucket(list.bucket);
  message->set_prefix(list.prefix);
  message->set_delimiter(list.delimiter);
  message->set_key_marker(list.key_marker);
  message->set_upload_id_marker(list.upload_id_marker);
  message->set_max_entries(list.max_entries);
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  const pb::UploadPage& found = answer.upload_page();
  ListUploadsPage page;
  PREDA_CO_TRY(page.uploads, records_of(found.uploads()));
  page.common_prefixes = strings_of(found.common_prefixes());
  page.is_truncated = found.is_truncated();
  page.next_key_marker = found.next_key_marker();
  page.next_upload_id_marker = found.next_upload_id_marker();
  co_return page;
}

}  // namespace predastore::meta
