#include <cstdint>
#include <string>

#include "base/assert.h"
#include "cluster/members/members_file.h"
#include "raft/sealed.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace cluster = predastore::cluster;
  const std::string input{predastore::as_text(std::as_bytes(std::span{data, size}))};
  // The second form has a valid checksum, so that the input reaches the fields.
  for (const std::string& file : {input, predastore::raft::sealed("PSF1", input)}) {
    const auto members = cluster::decode_known_members(predastore::as_bytes(file));
    if (members) PREDA_ASSERT(cluster::encode_known_members(*members) == file);
  }
  return 0;
}
