#include "admin/backup_api.h"

#include <utility>

#include "admin/respond.h"
#include "telemetry/log.h"

namespace predastore::admin {
namespace {

constexpr Duration kTimeout = 20s;
constexpr std::size_t kScheduleBytesMax = 16 * 1024;
constexpr std::string_view kBackup = "/v1/meta/backup";
constexpr std::string_view kSchedule = "/v1/meta/backup/schedule";

// `stream` and `exchange` are the caller's, which waits for this.
Task<Result<void>> copy(backup::BackupSource* stream, http::Exchange* exchange) {
  for (;;) {
    PREDA_CO_TRY(Buffer piece, co_await stream->read());
    if (piece.empty()) co_return co_await exchange->finish();
    BufferChain chain{std::move(piece)};
    PREDA_CO_CHECK(co_await exchange->write(std::move(chain)));
  }
}

}  // namespace

Task<void> BackupApi::answer(http::Exchange* exchange) {
  const std::string path{exchange->request().path()};
  if (path == kSchedule) {
    co_await answer_schedule(exchange);
  } else if (path != kBackup) {
    co_await refuse(*exchange, 404, "there is nothing at " + path);
  } else if (exchange->request().method != "GET") {
    co_await refuse(*exchange, 405, "only GET is understood here");
  } else {
    co_await send(exchange);
  }
}

Task<void> BackupApi::send(http::Exchange* exchange) {
  auto stream = co_await backups_.begin(env_.clock.now() + kTimeout);
  if (!stream) {
    co_await refuse(*exchange, std::move(stream).error());
    co_return;
  }
  http::ResponseHead head;
  head.headers.add("Content-Type", "application/octet-stream");
  head.headers.add("Cache-Control", "no-store");
  exchange->begin(std::move(head), std::nullopt);
  const Result<void> sent = co_await copy(stream->get(), exchange);
  co_await (*stream)->close();
  if (sent) co_return;
  // Without a clean end: nobody may take it for a whole one.
  telemetry::log_warn("a backup of the metadata ended early",
                      {{"error", sent.error().to_string()}});
  exchange->abort();
}

Task<void> BackupApi::answer_schedule(http::Exchange* exchange) {
  const std::string& method = exchange->request().method;
  if (method != "GET" && method != "PUT" && method != "DELETE") {
    co_await refuse(*exchange, 405, "GET, PUT or DELETE is understood here");
    co_return;
  }
  Result<std::string> body{std::string{}};
  if (method == "PUT") body = co_await read_body(*exchange, kScheduleBytesMax);
  Result<void> changed;
  if (!body) {
    changed = body.error();
  } else if (method == "PUT" && body->empty()) {
    changed = make_error(ErrorCode::InvalidArgument, "the body is empty");
  } else if (method != "GET") {
    changed = co_await backups_.set_schedule(*std::move(body), env_.clock.now() + kTimeout);
  }
  if (!changed) {
    co_await refuse(*exchange, changed.error());
    co_return;
  }
  auto schedule = co_await backups_.schedule(env_.clock.now() + kTimeout);
  if (!schedule) {
    co_await refuse(*exchange, std::move(schedule).error());
    co_return;
  }
  co_await respond_json(*exchange, 200, *std::move(schedule));
}

}  // namespace predastore::admin
