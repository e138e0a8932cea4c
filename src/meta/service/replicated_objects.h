#pragma once

#include <string>
#include <utility>
#include <vector>

#include "env/environment.h"
#include "meta/client/write_contexts.h"
#include "meta/service/object_reads.h"
#include "meta/service/proposer.h"
#include "meta/service/query_client.h"

namespace predastore::meta {

// Objects and uploads by commands and queries to whichever replica leads.
class ReplicatedObjects : public ObjectReads {
 public:
  // All outlive this.
  ReplicatedObjects(Environment env, Proposer& proposer, QueryClient& queries,
                    WriteContexts& contexts)
      : ObjectReads(queries), env_(std::move(env)), proposer_(proposer), contexts_(contexts) {}

  Task<Result<WriteContext>> write_context(std::string bucket, Instant deadline) override;
  Task<Result<WriteContext>> fetch_write_context(std::string bucket, Instant deadline) override;

  Task<Result<ObjectRecord>> put_object(PutObject put, WriteDeadline deadline) override;
  Task<Result<void>> delete_objects(std::string bucket, std::vector<std::string> keys,
                                    Precondition precondition, WriteDeadline deadline) override;
  Task<Result<void>> set_tagging(std::string bucket, std::string key, std::string tagging,
                                 WriteDeadline deadline) override;
  Task<Result<void>> rename_object(RenameObject rename, WriteDeadline deadline) override;

  Task<Result<UploadRecord>> create_upload(UploadRecord upload, WriteDeadline deadline) override;
  Task<Result<PartRecord>> put_part(PutPart put, WriteDeadline deadline) override;
  Task<Result<ObjectRecord>> complete_upload(CompleteUpload complete,
                                             WriteDeadline deadline) override;
  Task<Result<void>> abort_upload(std::string bucket, std::string key, std::string upload_id,
                                  WriteDeadline deadline) override;
  Task<Result<OpenUploads>> open_uploads(std::int64_t old_before_ms, Instant deadline) override;

  Task<Result<void>> hold_garbage(std::vector<ObjectId> last_ids, Instant deadline) override;

 private:
  Environment env_;
  Proposer& proposer_;
  WriteContexts& contexts_;
};

}  // namespace predastore::meta
