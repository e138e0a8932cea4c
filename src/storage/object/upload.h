#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chunk/overflow_writer.h"
#include "object/batch_reader.h"
#include "object/chunked_object_store.h"
#include "object/copied_body.h"
#include "object/hash_lane.h"
#include "object/packages.h"

namespace predastore::object {

// What is to be written into metadata when all of a body is durable.
struct Uploaded {
  ObjectPart part;
  std::vector<ChunkLayout> layouts;
  Buffer inline_bytes;                // of a small object, which has no layouts
  Buffer inline_plaintext;            // the same before encryption
  ObjectChecksum open_checksum;       // of the part, before it was sealed
  UploadTracker::Handle in_flight{};  // must be held until the commit has returned
};

// One body on its way into chunks: stripes are filled, given to the hash and to the current chunk,
// and a full chunk is made durable beside the next ones. With encryption, the hash gets the
// plaintext and the chunk its packages.
class Upload {
 public:
  // `store`, `body` and `encryption` outlive this.
  Upload(ChunkedObjectStore& store, std::string bucket, std::string key, PartNumber part_number,
         meta::WriteContext context, BodySource& body, const NewEncryption& encryption);
  Task<Result<Uploaded>> run();

 private:
  // Chunks that are being made durable, shared with their tasks.
  struct Finishing {
    explicit Finishing(Clock& clock) : changed(clock) {}
    std::vector<ChunkLayout> layouts;  // by number
    std::size_t running = 0;
    std::optional<Error> error;
    bool is_given_up = false;
    Signal changed;
  };
  struct Stripe {
    Buffer bytes;
    chunk::Hold hold;
  };

  Result<void> begin_encryption();
  Task<Result<Stripe>> read_stripe();
  bool needs_lookahead(std::size_t stripe_bytes) const;
  Result<Buffer> encrypt(const Buffer& plaintext);
  Task<Result<chunk::Hold>> acquire(std::size_t data_bytes);
  Task<Result<void>> write_stripe(Stripe stripe);
  Task<Result<void>> copy_stripe();
  Result<void> begin_chunk();
  Result<chunk::OverflowWriter::Overflow> overflow_of(const chunk::ChunkTarget& target);
  Task<Result<void>> end_chunk();
  Task<Result<Uploaded>> finish();
  void give_up();
  bool needs_budget() const;
  bool goes_inline(std::size_t size) const;
  Result<void> add_checksums(Uploaded& uploaded) const;
  std::uint64_t crc64nvme(const std::vector<ChunkLayout>& layouts) const;
  ObjectChecksum default_checksum(const std::vector<ChunkLayout>& layouts) const;
  Result<ObjectChecksum> checksum(const ObjectChecksum& own) const;
  static Task<void> finish_chunk(chunk::ChunkService& chunks,
                                 std::unique_ptr<chunk::OverflowWriter> writer,
                                 std::shared_ptr<Finishing> finishing, std::size_t number);

  ChunkedObjectStore& store_;
  std::string bucket_;
  std::string key_;
  PartNumber part_number_;
  meta::WriteContext context_;
  BodySource& body_;
  TransferMemory::OfPool& memory_;
  BatchReader batches_;
  const NewEncryption& encryption_;
  std::uint64_t chunk_size_bytes_;
  ObjectId object_id_;
  RsConfig rs_;
  std::shared_ptr<HashLane> hash_;
  std::shared_ptr<Finishing> finishing_;
  std::unique_ptr<chunk::OverflowWriter> writer_;
  UploadTracker::Handle in_flight_;
  Buffer inline_bytes_;
  Buffer inline_plaintext_;
  std::uint64_t in_chunk_bytes_ = 0;  // as stored
  std::uint64_t size_bytes_ = 0;      // of the plaintext
  bool is_at_end_ = false;
  std::string md5_;                        // of the plaintext; empty until the hash has finished
  const SourceDigests* source_ = nullptr;  // of a copy that is not hashed
  // Only with encryption.
  std::string salt_;
  std::optional<PackageEncoder> encoder_;
  Buffer lookahead_;  // the first byte of the next stripe
  std::uint64_t plaintext_crc64nvme_ = 0;
};

}  // namespace predastore::object
