#include "shard/service/shard_proxy.h"

#include <boost/asio/post.hpp>
#include <utility>

namespace predastore::shard {
namespace {

class ProxyWriter final : public ShardWriter {
 public:
  ProxyWriter(Executor home, std::unique_ptr<ShardWriter> writer)
      : home_(std::move(home)), writer_(std::move(writer)) {}
  // What is not committed is given up at home. Nobody waits for that.
  ~ProxyWriter() override {
    boost::asio::post(home_, [writer = std::move(writer_)]() mutable { writer.reset(); });
  }

  Task<Result<void>> append(std::vector<Segment> segments, Instant deadline) override {
    auto call = [writer = writer_.get(), segments = std::move(segments), deadline]() mutable {
      return writer->append(std::move(segments), deadline);
    };
    return call_on(home_, std::move(call));
  }
  Task<Result<void>> commit(Instant deadline) override {
    auto call = [this, deadline] { return commit_there(this, deadline); };
    return call_on(home_, std::move(call));
  }
  Task<Result<WriteId>> commit_unless_stored(Instant deadline) override {
    auto call = [this, deadline] { return commit_unless_stored_there(this, deadline); };
    return call_on(home_, std::move(call));
  }
  std::vector<ShardDrive> drives() const override { return drives_; }
  ShardReceipt receipt() const override { return receipt_; }

 private:
  // The caller waits meanwhile, so that nobody else uses `drives_`.
  static Task<Result<void>> commit_there(ProxyWriter* self, Instant deadline) {
    PREDA_CO_CHECK(co_await self->writer_->commit(deadline));
    self->drives_ = self->writer_->drives();
    self->receipt_ = self->writer_->receipt();
    co_return Result<void>{};
  }
  static Task<Result<WriteId>> commit_unless_stored_there(ProxyWriter* self, Instant deadline) {
    PREDA_CO_TRY(const WriteId stored, co_await self->writer_->commit_unless_stored(deadline));
    self->drives_ = self->writer_->drives();
    self->receipt_ = self->writer_->receipt();
    co_return stored;
  }

  Executor home_;
  std::unique_ptr<ShardWriter> writer_;
  std::vector<ShardDrive> drives_;
  ShardReceipt receipt_;
};

}  // namespace

Task<Result<std::unique_ptr<ShardWriter>>> ShardProxy::create(NodeId node, PooledKey key,
                                                              ShardStamp stamp, RoleSet apart,
                                                              Instant deadline) {
  auto call = [&shards = shards_, node, key, stamp, apart, deadline] {
    return shards.create(node, key, stamp, apart, deadline);
  };
  PREDA_CO_TRY(auto writer, co_await call_on(home_, std::move(call)));
  std::unique_ptr<ShardWriter> proxy = std::make_unique<ProxyWriter>(home_, std::move(writer));
  co_return std::move(proxy);
}

Task<Result<std::vector<Segment>>> ShardProxy::fetch(NodeId node, PooledKey key, WriteId write_id,
                                                     SegmentIndex first, std::uint16_t count,
                                                     Instant deadline) {
  auto call = [&shards = shards_, node, key, write_id, first, count, deadline] {
    return shards.fetch(node, key, write_id, first, count, deadline);
  };
  return call_on(home_, std::move(call));
}

Task<Result<std::vector<Segment>>> ShardProxy::fetch_relayed(NodeId node, PooledKey key,
                                                             WriteId write_id, SegmentIndex first,
                                                             std::uint16_t count,
                                                             Instant deadline) {
  auto call = [&shards = shards_, node, key, write_id, first, count, deadline] {
    return shards.fetch_relayed(node, key, write_id, first, count, deadline);
  };
  return call_on(home_, std::move(call));
}

Task<Result<ShardInfo>> ShardProxy::stat(NodeId node, PooledKey key, Instant deadline) {
  auto call = [&shards = shards_, node, key, deadline] { return shards.stat(node, key, deadline); };
  return call_on(home_, std::move(call));
}

Task<Result<void>> ShardProxy::remove(NodeId node, std::vector<ShardRemoval> removals,
                                      Instant deadline) {
  auto call = [&shards = shards_, node, removals = std::move(removals), deadline]() mutable {
    return shards.remove(node, std::move(removals), deadline);
  };
  return call_on(home_, std::move(call));
}

}  // namespace predastore::shard
