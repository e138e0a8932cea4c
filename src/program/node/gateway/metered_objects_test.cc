#include "node/gateway/metered_objects.h"

#include <gtest/gtest.h>

#include "env/run_task.h"
#include "object/testing/unused_store.h"

namespace predastore::node {
namespace {

using object::BodySink;

// Sends the same pieces whatever is asked for.
class PiecesReader final : public object::ObjectReader {
 public:
  const ObjectRecord& record() const override { return record_; }
  Task<Result<void>> send(ByteRange, BodySink& sink) override {
    std::vector<Buffer> pieces{Buffer::copy_of("a"), Buffer::copy_of("b"), Buffer::copy_of("c")};
    co_return co_await sink.write_all(std::move(pieces));
  }

 private:
  ObjectRecord record_;
};

class PiecesStore final : public object::testing::UnusedStore {
 public:
  Task<Result<std::unique_ptr<object::ObjectReader>>> open(object::ObjectName,
                                                           object::ReadScope) override {
    std::unique_ptr<object::ObjectReader> reader = std::make_unique<PiecesReader>();
    co_return std::move(reader);
  }
};

class StepsSink final : public BodySink {
 public:
  std::vector<std::size_t> steps;  // pieces of each
  Task<Result<void>> write(Buffer) override {
    steps.push_back(1);
    co_return Result<void>{};
  }
  Task<Result<void>> write_all(std::vector<Buffer> pieces) override {
    steps.push_back(pieces.size());
    co_return Result<void>{};
  }
};

Task<void> read(object::ObjectStore& store, BodySink& sink) {
  auto reader = co_await store.get("bucket", "key");
  PREDA_ASSERT(reader.has_value());
  const Result<void> sent = co_await (*reader)->send({0, 2}, sink);
  EXPECT_TRUE(sent);
}

// A megabyte of a download is sixteen pieces: sent one by one each costs a call of the system.
TEST(MeteredObjects, pieces_that_are_sent_together_stay_together) {
  Loop loop;
  PiecesStore store;
  ClientMeter meter{loop.clock()};
  MeteredObjects metered{meter, store};
  StepsSink sink;
  run_until_done(loop, read(metered, sink));
  EXPECT_EQ(sink.steps, std::vector<std::size_t>{3});
}

}  // namespace
}  // namespace predastore::node
