#pragma once

#include <cstdint>
#include <vector>

#include "chunk/chunk_service.h"
#include "env/environment.h"
#include "jobs/job_runner.h"
#include "meta/meta_service.h"
#include "repair/jobs/copy_order.h"

namespace predastore::repair {

// What a job's rate limit is charged for a rewritten chunk. Parity counts, as it does for shards
// that a rebalance moves.
inline std::uint64_t bytes_with_parity(std::uint64_t size_bytes, RsConfig rs) {
  return size_bytes * rs.width() / rs.data_shards;
}

// Rewrites one chunk on this node, with a few stripes in memory. The source is verified by its
// checksum before the copy is committed. Corruption: the checksum does not match. The copy has all
// its shards, or the error names the node that it waits for. Used once.
class ChunkCopy {
 public:
  // `control` paces and cancels the copy, and may be null. It and `chunks` outlive this.
  ChunkCopy(Environment env, chunk::ChunkService& chunks, jobs::JobControl* control,
            CopyOrder order)
      : env_(env), chunks_(chunks), control_(control), order_(std::move(order)) {
    order_.target.needs_all_shards = true;
  }

  Task<Result<CopiedChunk>> run(ChunkLayout source);
  Task<Result<CopiedChunk>> run_inline(Buffer bytes);

 private:
  Task<Result<CopiedChunk>> finish(Result<void> written, chunk::ChunkWriter& writer);
  Task<Result<void>> copy_bytes(const ChunkLayout& source, chunk::ChunkWriter& writer);
  Task<Result<void>> pace(std::uint64_t size_bytes);
  Task<void> hash(std::vector<Buffer> pieces);

  Environment env_;
  chunk::ChunkService& chunks_;
  jobs::JobControl* control_;
  CopyOrder order_;
};

// Executes an order of the leader, without pacing. NotFound: the source was deleted. The pointers
// outlive the call.
Task<Result<CopiedChunk>> execute_copy_order(Environment env, meta::MetaService* meta,
                                             chunk::ChunkService* chunks, CopyOrder order);

}  // namespace predastore::repair
