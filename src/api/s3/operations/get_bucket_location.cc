#include "s3/operations/operations.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {

Task<S3Result<Reply>> get_bucket_location(Call& call) {
  PREDA_CO_TRY(BucketRecord bucket, co_await find_bucket(call));
  XmlWriter xml;
  xml.open_root("LocationConstraint");
  // The oldest region has no name here.
  if (bucket.region != "us-east-1") xml.text(bucket.region);
  xml.close();
  co_return xml_reply(std::move(xml).take());
}

}  // namespace predastore::s3
