#pragma once

#include <memory>
#include <string>

#include "copy/orders/order_scope.h"
#include "s3client/message.h"

namespace predastore::push {

// The version that an upload sends. Its errors are a copy::source_error().
class Content {
 public:
  virtual ~Content() = default;
  virtual const ObjectRecord& record() const = 0;
  virtual std::unique_ptr<outbound::Body> open(copy::SourcePart range) = 0;
  virtual Task<Result<std::string>> compute_md5(copy::SourcePart range) = 0;  // raw
};

// A version of this cluster. References outlive it.
class LocalContent final : public Content {
 public:
  LocalContent(copy::OrderScope& scope, object::ObjectReader& reader)
      : scope_(scope), reader_(reader) {}

  const ObjectRecord& record() const override { return reader_.record(); }
  std::unique_ptr<outbound::Body> open(copy::SourcePart range) override;
  Task<Result<std::string>> compute_md5(copy::SourcePart range) override;

 private:
  copy::OrderScope& scope_;
  object::ObjectReader& reader_;
};

}  // namespace predastore::push
