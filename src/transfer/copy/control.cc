#include "copy/control.h"

#include <fmt/format.h>

#include "base/host_port.h"
#include "meta/client/requests.h"
#include "meta/state/records.h"
#include "outbound/url.h"

namespace predastore::copy {
namespace {

std::string canonical_s3_host(std::string_view host) {
  return host == "localhost" ? "127.0.0.1" : std::string{host};
}

}  // namespace

Task<Result<void>> validate_source(ControlContext context, SourceSpec* source) {
  PREDA_CO_TRY(const outbound::Url endpoint, outbound::parse_endpoint(source->endpoint));
  source->endpoint = endpoint.origin;
  PREDA_CO_TRY(const auto state, co_await context.meta.cluster_state(context.deadline()));
  if (const auto node = node_at_endpoint(source->endpoint, state.nodes))
    co_return make_error(ErrorCode::Conflict,
                         fmt::format("{} is node {} of this cluster. Specify the source's URL",
                                     source->endpoint, *node));
  co_return Result<void>{};
}

Task<Result<std::string>> describe_contents(ControlContext context, BucketRecord bucket) {
  if (bucket.is_standby) co_return std::string{"is a standby"};
  meta::VersionQuery versions{.bucket = bucket.name, .max_entries = 1};
  PREDA_CO_TRY(const auto page,
               co_await context.meta.list_versions(std::move(versions), context.deadline()));
  if (!page.versions.empty()) co_return std::string{"already holds objects"};
  meta::ListUploadsQuery uploads;
  uploads.bucket = bucket.name;
  uploads.max_entries = 1;
  PREDA_CO_TRY(const auto open,
               co_await context.meta.list_uploads(std::move(uploads), context.deadline()));
  if (!open.uploads.empty()) co_return std::string{"has incomplete multipart uploads"};
  if (bucket.lifecycle.generation != 0) co_return std::string{"has lifecycle rules"};
  co_return std::string{};
}

std::optional<std::string> node_at_endpoint(const std::string& endpoint,
                                            const std::vector<NodeRecord>& nodes) {
  const auto url = outbound::parse_endpoint(endpoint);
  if (!url) return std::nullopt;
  for (const NodeRecord& node : nodes) {
    const auto own = parse_host_port(node.s3_address);
    if (node.is_departed || !own || own->port != url->server.port) continue;
    const bool is_wildcard = own->host == "0.0.0.0" || own->host == "::";
    if (canonical_s3_host(own->host) == canonical_s3_host(url->server.host) ||
        (is_wildcard && url->is_loopback))
      return node.name;
  }
  return std::nullopt;
}

meta::WriteDeadline import_deadline(const BucketRecord& bucket, Instant deadline) {
  meta::WriteDeadline write{deadline};
  write.incarnation = bucket.incarnation;
  write.import_epoch = bucket.import_epoch;
  return write;
}

Task<Result<BucketRecord>> advance_epoch(meta::MetaService& meta, BucketRecord bucket,
                                         Instant deadline) {
  meta::pb::UpdateImport command;
  command.set_bucket(bucket.name);
  command.set_advances_epoch(true);
  PREDA_CO_TRY(const auto changed,
               co_await meta.submit(std::move(command), import_deadline(bucket, deadline)));
  co_return meta::from_message(changed);
}

Task<Result<void>> abort_staged(meta::MetaService& meta, BucketRecord bucket, Instant deadline) {
  meta::ListUploadsQuery query;
  query.bucket = bucket.name;
  for (;;) {
    PREDA_CO_TRY(const meta::ListUploadsPage page, co_await meta.list_uploads(query, deadline));
    for (const meta::UploadRecord& upload : page.uploads) {
      const auto aborted = co_await meta.abort_upload(bucket.name, upload.key, upload.upload_id,
                                                      import_deadline(bucket, deadline));
      if (!aborted && aborted.error().code != ErrorCode::NotFound) co_return aborted;
    }
    if (!page.is_truncated) co_return Result<void>{};
  }
}

}  // namespace predastore::copy
