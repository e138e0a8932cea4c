#include "s3/copy_body.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/codec.h"
#include "digest/crc.h"

namespace predastore::s3 {

namespace {

constexpr std::size_t kInlineHashBytes = 16 * 1024;

const ObjectPart* find_exact_part(const object::ObjectReader& reader, std::uint64_t first,
                                  std::uint64_t size_bytes) {
  std::uint64_t begin = 0;
  for (const ObjectPart& part : reader.record().parts) {
    // The record may lack some parts, so the reader confirms the position.
    if (begin == first && part.size_bytes == size_bytes)
      return reader.begin_of(part.part_number) == first ? &part : nullptr;
    begin += part.size_bytes;
  }
  return nullptr;
}

std::optional<std::uint64_t> recorded_crc64nvme(const ObjectPart& part) {
  for (const ObjectChecksum* checksum : {&part.checksum, &part.default_checksum}) {
    if (checksum->algorithm == ChecksumAlgorithm::crc64nvme &&
        checksum->value.size() == sizeof(std::uint64_t))
      return Decoder{as_bytes(checksum->value)}.be<std::uint64_t>();
  }
  return std::nullopt;
}

}  // namespace

CopyChecksum checksum_of_copy(const ObjectChecksum& of_source, ChecksumAlgorithm asked) {
  const ChecksumAlgorithm wanted = asked == ChecksumAlgorithm::none ? of_source.algorithm : asked;
  if (of_source.algorithm == wanted && of_source.type == ChecksumType::full_object)
    return {of_source, ChecksumAlgorithm::none};
  // The one that the store makes anyway.
  if (wanted == ChecksumAlgorithm::crc64nvme) return {};
  return {{}, wanted};
}

class CopyBody::Sink final : public object::BodySink {
 public:
  explicit Sink(CopyBody& body) : body_(body) {}

  Task<Result<void>> write(Buffer bytes) override {
    std::vector<Buffer> pieces;
    pieces.push_back(std::move(bytes));
    return write_all(std::move(pieces));
  }
  Task<Result<void>> write_all(std::vector<Buffer> pieces) override {
    // Before any wait, because the reader has just verified these bytes.
    if (body_.digests_ && body_.computes_crc64nvme_) {
      std::uint64_t& crc = body_.digests_->crc64nvme;
      for (const Buffer& piece : pieces) crc = digest::crc64nvme(piece, crc);
    }
    // Bounded by the time-outs of whoever writes the copy: it reads on, or stop() is called.
    while (body_.queued_bytes_ >= kCopyWindowBytes && !body_.is_stopped_)
      co_await body_.changed_.wait();
    if (body_.is_stopped_) co_return make_error(ErrorCode::Cancelled, "the copy was aborted");
    for (Buffer& piece : pieces) {
      body_.queued_bytes_ += piece.size();
      body_.queue_.push_back(std::move(piece));
    }
    body_.changed_.notify_all();
    co_return Result<void>{};
  }

 private:
  CopyBody& body_;
};

CopyBody::CopyBody(Environment env, object::ObjectReader& reader, std::uint64_t first,
                   std::uint64_t size_bytes, CopyChecksum checksum)
    : env_(env),
      reader_(reader),
      first_(first),
      size_bytes_(size_bytes),
      checksum_(std::move(checksum.kept)),
      group_(env.executor, env.clock),
      changed_(env.clock) {
  if (checksum.computed != ChecksumAlgorithm::none) computed_.emplace(checksum.computed);
  if (reader.record().encryption.is_encrypted()) return;
  const ObjectPart* part = find_exact_part(reader, first, size_bytes);
  if (part == nullptr || part->etag_md5.size() != 16) return;
  const std::optional<std::uint64_t> crc = recorded_crc64nvme(*part);
  digests_ = {part->etag_md5, crc.value_or(0)};
  computes_crc64nvme_ = !crc;
}

CopyBody::~CopyBody() { PREDA_ASSERT(group_.running() == 0); }

void CopyBody::start() { group_.spawn(send()); }

Task<void> CopyBody::stop() {
  is_stopped_ = true;
  changed_.notify_all();
  (void)co_await group_.join();
}

Task<void> CopyBody::send() {
  Sink sink{*this};
  if (size_bytes_ > 0) {
    const ByteRange range{first_, first_ + size_bytes_ - 1};
    Result<void> sent = co_await reader_.send(range, sink);
    if (!sent) source_error_ = sent.error();
  }
  has_ended_ = true;
  changed_.notify_all();
}

Task<Result<Buffer>> CopyBody::read(std::size_t max_bytes) {
  while (queue_.empty() && !has_ended_) co_await changed_.wait();
  if (queue_.empty()) {
    if (source_error_) co_return *source_error_;
    if (computed_) {
      checksum_ = {computed_->algorithm(), ChecksumType::full_object, computed_->finish()};
      computed_.reset();
    }
    co_return Buffer{};
  }
  Buffer& front = queue_.front();
  const std::size_t size = std::min(max_bytes, front.size());
  Buffer piece = front.slice(0, size);
  if (size == front.size()) {
    queue_.pop_front();
  } else {
    front = front.slice(size);
  }
  queued_bytes_ -= size;
  if (queued_bytes_ < kCopyWindowBytes) changed_.notify_all();
  if (computed_) co_await compute(piece);
  co_return piece;
}

// Long pieces are hashed beside the loop.
Task<void> CopyBody::compute(Buffer piece) {
  if (piece.size() < kInlineHashBytes) {
    computed_->update(piece);
    co_return;
  }
  std::function<void()> work = [this, piece] { computed_->update(piece); };
  co_await run_blocking_void(env_.blocking, std::move(work));
}

}  // namespace predastore::s3
