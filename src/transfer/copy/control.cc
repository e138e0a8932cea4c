#include "copy/control.h"

#include <fmt/format.h>

#include <filesystem>

#include "base/host_port.h"
#include "copy/source/source_lease.h"
#include "meta/client/requests.h"
#include "meta/state/records.h"
#include "outbound/url.h"

namespace predastore::copy {
namespace {

std::string canonical_s3_host(std::string_view host) {
  return host == "localhost" ? "127.0.0.1" : std::string{host};
}

Result<void> normalize_paths(std::vector<std::string>& paths) {
  constexpr std::size_t kPathsMax = 1024;
  if (paths.empty() || paths.size() > kPathsMax)
    return make_error(ErrorCode::InvalidArgument, "specify 1 to 1024 directories");
  for (std::string& path : paths) {
    if (!path.starts_with('/') || path.size() > 1024 || path.find('\0') != std::string::npos)
      return make_error(ErrorCode::InvalidArgument,
                        "a directory must be an absolute path of at most 1024 bytes");
    path = (std::filesystem::path{path} / "").lexically_normal().parent_path();
  }
  std::ranges::sort(paths);
  return {};
}

// The endpoint has only the common parent of several drives, so that repeating `import start` can
// add a drive.
std::string directories_endpoint(const DirectorySpec& spec) {
  const std::string& first = spec.paths.front();
  if (spec.paths.size() == 1) return spec.node + ":" + first;
  const std::string common{first.begin(), std::ranges::mismatch(first, spec.paths.back()).in1};
  return spec.node + ":" + common.substr(0, common.rfind('/')) + "/*";
}

Task<Result<void>> validate_directories(ControlContext context, SourceSpec* source) {
  if (context.sources == nullptr || !context.sources->default_directory_node())
    co_return make_error(ErrorCode::InvalidArgument, "only an import can read directories");
  DirectorySpec spec = *source->directories;
  PREDA_CO_CHECK(normalize_paths(spec.paths));
  PREDA_CO_TRY(const auto state, co_await context.meta.cluster_state(context.deadline()));
  for (const NodeRecord& node : state.nodes) {
    const bool is_default =
        spec.node.empty() && node.node == context.sources->default_directory_node();
    if (node.is_departed || (node.name != spec.node && !is_default)) continue;
    spec.node = node.name;
    spec.node_id = node.node.value();
    *source = SourceSpec{.endpoint = directories_endpoint(spec), .directories = spec};
    co_return Result<void>{};
  }
  co_return make_error(
      ErrorCode::InvalidArgument,
      fmt::format(
          "the cluster has no node {:.64}. Name the node that has the directories with --node",
          spec.node));
}

}  // namespace

Task<Result<void>> validate_source(ControlContext context, SourceSpec* source) {
  if (source->directories) co_return co_await validate_directories(context, source);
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
