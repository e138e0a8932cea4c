#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "backup/backup_file.h"
#include "backup/backup_source.h"
#include "backup/schedule.h"
#include "env/environment.h"
#include "s3client/client.h"
#include "s3client/upload.h"

namespace predastore::backup {

// PREFIXmetadata-CLUSTER-20260131T120000Z-INDEX
std::string backup_key(const BackupSchedule& schedule, const BackupHead& head);

// The keys to delete so that `keep` backups remain, including `newest`. Only backups of the same
// cluster with an earlier time are counted or deleted: a later time means that a clock was wrong.
std::vector<std::string> expired_backups(std::vector<std::string> keys, const std::string& newest,
                                         std::size_t keep);

// The bucket of a schedule. On one loop, one call at a time.
class BackupTarget {
 public:
  static Result<std::unique_ptr<BackupTarget>> open(Environment env,
                                                    const BackupSchedule& schedule);

  // Uploads and verifies the stream, which outlives the call. Returns its size.
  Task<Result<std::uint64_t>> store(std::string key, BackupSource* stream);
  Task<Result<void>> delete_expired(std::string newest);
  void cancel() { client_->stop(); }

 private:
  BackupTarget(Environment env, const BackupSchedule& schedule)
      : env_(env), bucket_(schedule.bucket), keep_(schedule.keep) {}
  Task<Result<void>> abort(s3client::Upload* upload);

  Environment env_;
  std::string bucket_;
  std::size_t keep_;
  std::unique_ptr<s3client::Client> client_;
};

}  // namespace predastore::backup
