// ACLs in headers, documents and stored form: no crash, and an accepted ACL survives round trips.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "access/bucket/acl_syntax.h"
#include "base/assert.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  const std::string text(data, data + size);
  const std::string owner = "123456789012";
  const access::AccessState state;
  const auto check = [&](const access::Acl& acl) {
    PREDA_ASSERT(access::Acl::decode(acl.encode()) == acl);
    const auto again = s3::parse_acl_document(s3::acl_xml(acl, owner, state), owner, state);
    PREDA_ASSERT(std::ranges::is_permutation(again->grants, acl.grants));
  };
  if (const auto acl = s3::parse_acl_document(text, owner, state)) check(*acl);
  const auto granted = s3::parse_acl_headers({{"x-amz-grant-read", text}}, {owner, owner}, state);
  if (granted && *granted) check(**granted);
  const access::Acl stored = access::Acl::decode(text);
  PREDA_ASSERT(access::Acl::decode(stored.encode()) == stored);
  return 0;
}
