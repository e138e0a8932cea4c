#pragma once

#include <cstdlib>
#include <memory>
#include <string>

#include "object/object_store.h"

namespace predastore::object::testing {

// An object store of which a test uses a method or two: those that it overrides.
class UnusedStore : public ObjectStore {
 public:
  Task<Result<ObjectRecord>> put(PutRequest) override { return none<ObjectRecord>(); }
  Task<Result<std::unique_ptr<ObjectReader>>> open(ObjectName, ReadScope) override {
    return none<std::unique_ptr<ObjectReader>>();
  }
  Task<Result<ObjectRecord>> find(ObjectName, PartList) override { return none<ObjectRecord>(); }
  Task<Result<meta::PartRecord>> put_part(PutPartRequest) override {
    return none<meta::PartRecord>();
  }
  meta::ObjectService& metadata() override { std::abort(); }

 private:
  template <class T>
  static Task<Result<T>> none() {
    co_return make_error(ErrorCode::Unsupported, "not in this test");
  }
};

}  // namespace predastore::object::testing
