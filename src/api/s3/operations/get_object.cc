#include <utility>

#include "s3/encryption/data_keys.h"
#include "s3/lifecycle/expiry_headers.h"
#include "s3/operations/operations.h"
#include "s3/origin/object_reads.h"
#include "s3/read_plan.h"
#include "s3wire/damaged_data.h"
#include "s3wire/range.h"

namespace predastore::s3 {
namespace {

// The answer's head leaves with the first byte: an object whose first bytes cannot be had still
// gets a proper error.
class AnswerSink : public object::BodySink {
 public:
  AnswerSink(Call& call, http::ResponseHead head, std::uint64_t size_bytes)
      : call_(call), head_(std::move(head)), size_bytes_(size_bytes) {}

  Task<Result<void>> write(Buffer bytes) override { return send(BufferChain{std::move(bytes)}); }
  Task<Result<void>> write_all(std::vector<Buffer> pieces) override {
    BufferChain chain;
    for (Buffer& piece : pieces) chain.append(std::move(piece));
    return send(std::move(chain));
  }
  void on_queued() override { call_.release_turn(); }
  void begin() {
    has_begun_ = true;
    call_.exchange.begin(std::move(head_), size_bytes_);
  }
  bool has_begun() const { return has_begun_; }
  bool has_failed() const { return has_failed_; }

 private:
  Task<Result<void>> send(BufferChain chain) {
    if (!has_begun_) begin();
    const std::size_t size = chain.size();
    Result<void> written = co_await call_.exchange.write(std::move(chain));
    if (written) call_.bytes_out += size;
    has_failed_ = !written;
    co_return written;
  }

  Call& call_;
  http::ResponseHead head_;
  std::uint64_t size_bytes_;
  bool has_begun_ = false;
  bool has_failed_ = false;
};

http::ResponseHead head_of(Call& call, ReadPlan& plan) {
  http::ResponseHead head;
  head.status = plan.status;
  head.headers = std::move(call.common_headers);
  head.headers.add(std::move(plan.headers));
  return head;
}

// With If-Range it may be the whole object.
std::optional<ByteRange> needed_range(const Call& call) {
  if (call.headers().find("if-range") != nullptr) return std::nullopt;
  return parse_absolute_range(call.headers().get("range"));
}

Task<Result<std::unique_ptr<object::ObjectReader>>> open(Call& call) {
  object::ReadScope scope;
  if (const auto part = part_wanted(call.query))
    scope = *part;
  else if (const auto range = needed_range(call))
    scope = *range;
  return call.objects().open(call.object_name(), scope);
}

S3Error failed_read_error(const Error& cause) {
  S3Error error = to_s3_error(cause);
  if (cause.code == ErrorCode::Corruption) error.message = kDamagedDataMessage;
  return error;
}

}  // namespace

Task<S3Result<Reply>> get_object(Call& call) {
  auto opened = co_await open(call);
  if (!opened) co_return co_await origin::answer_failed_lookup(call, std::move(opened).error());
  const std::unique_ptr<object::ObjectReader> reader = *std::move(opened);
  PREDA_CO_CHECK(call.permit.confirm(reader->record()));
  PREDA_CO_CHECK(co_await unlock_reader(call, *reader, kCustomerKeyHeaders));
  PREDA_CO_TRY(ReadPlan plan, plan_permitted_read(call, reader->record(), parts_begin_of(*reader)));
  PREDA_CO_CHECK(origin::add_version_state(call, reader->record(), plan.headers));
  if (has_lifecycle(call) && call.targets.version_id.empty())
    co_await add_expiration_header(call, reader->record(), plan.headers);
  Reply reply;
  if (plan.status == 304) {
    reply.status = 304;
    reply.headers = std::move(plan.headers);
    co_return reply;
  }
  AnswerSink sink{call, head_of(call, plan), plan.size_bytes};
  if (plan.size_bytes > 0) {
    const ByteRange range{plan.first, plan.first + plan.size_bytes - 1};
    Result<void> sent = co_await reader->send(range, sink);
    if (!sent && !sink.has_begun()) co_return failed_read_error(sent.error());
    if (!sent) {
      // Too late for a status; a clean end would pass for the whole object.
      call.exchange.abort();
      call.log_detail = sent.error().to_string();
      if (!sink.has_failed()) reply.error_code = failed_read_error(sent.error()).name();
    }
  } else {
    sink.begin();
  }
  reply.status = plan.status;
  reply.is_sent = true;
  if (call.log_detail.empty()) {
    Result<void> finished = co_await call.exchange.finish();
    if (!finished) call.log_detail = finished.error().to_string();
  }
  co_return reply;
}

}  // namespace predastore::s3
