#pragma once

#include <string>
#include <string_view>

#include "backup/scheduled_backups.h"
#include "env/environment.h"
#include "http/server.h"

namespace predastore::admin {

// /v1/meta/backup: GET is a backup. /v1/meta/backup/schedule: GET, PUT, DELETE. On one loop.
class BackupApi {
 public:
  BackupApi(Environment env, backup::ScheduledBackups& backups) : env_(env), backups_(backups) {}

  static bool is_for(std::string_view path) { return path.starts_with("/v1/meta/backup"); }
  Task<void> handle(http::Exchange& exchange) { return answer(&exchange); }

 private:
  // The exchange is the caller's, which waits for these.
  Task<void> answer(http::Exchange* exchange);
  Task<void> send(http::Exchange* exchange);
  Task<void> answer_schedule(http::Exchange* exchange);

  Environment env_;
  backup::ScheduledBackups& backups_;
};

}  // namespace predastore::admin
