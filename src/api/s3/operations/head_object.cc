#include <utility>

#include "s3/encryption/data_keys.h"
#include "s3/lifecycle/expiry_headers.h"
#include "s3/operations/operations.h"
#include "s3/origin/object_reads.h"
#include "s3/read_plan.h"

namespace predastore::s3 {

namespace {

struct Found {
  ObjectRecord record;
  std::uint64_t parts_begin = 0;
};

Task<Result<Found>> find(Call& call) {
  Found found;
  object::ObjectName name = call.object_name();
  if (const auto part = part_wanted(call.query)) {
    const object::ReadScope scope = *part;
    PREDA_CO_TRY(const auto reader, co_await call.objects().open(std::move(name), scope));
    found.record = reader->record();
    found.parts_begin = parts_begin_of(*reader);
    co_return found;
  }
  // A range may be exactly one part, which has a checksum.
  const bool needs_parts = call.headers().find("range") != nullptr &&
                           call.headers().find("x-amz-checksum-mode") != nullptr;
  const auto parts = needs_parts ? object::PartList::complete : object::PartList::omitted;
  PREDA_CO_TRY(found.record, co_await call.objects().find(std::move(name), parts));
  co_return found;
}

}  // namespace

Task<S3Result<Reply>> head_object(Call& call) {
  Result<Found> lookup = co_await find(call);
  if (!lookup) co_return co_await origin::answer_failed_lookup(call, std::move(lookup).error());
  Found& found = *lookup;
  PREDA_CO_CHECK(call.permit.confirm(found.record));
  PREDA_CO_CHECK(co_await unlock_record(call, found.record, wants_checksums(call.headers())));
  PREDA_CO_TRY(ReadPlan plan, plan_permitted_read(call, found.record, found.parts_begin));
  PREDA_CO_CHECK(origin::add_version_state(call, found.record, plan.headers));
  if (has_lifecycle(call) && call.targets.version_id.empty())
    co_await add_expiration_header(call, found.record, plan.headers);
  Reply reply;
  reply.status = plan.status;
  if (plan.status == 304) {
    reply.headers = std::move(plan.headers);
    co_return reply;
  }
  http::ResponseHead head;
  head.status = plan.status;
  head.headers = std::move(call.common_headers);
  head.headers.add(std::move(plan.headers));
  call.exchange.begin(std::move(head), plan.size_bytes);
  Result<void> finished = co_await call.exchange.finish();
  if (!finished) call.log_detail = finished.error().to_string();
  reply.is_sent = true;
  co_return reply;
}

}  // namespace predastore::s3
