#include "admin/api/metadata.h"

#include <fmt/format.h>

#include <algorithm>

#include "admin/route.h"
#include "backup/backup_source.h"
#include "base/reason.h"
#include "meta/settings.h"

namespace predastore::admin {
namespace {

using cluster::MemberVerb;
using meta::settings::id_of;

constexpr Duration kMetadataTimeout = 20s;

Task<Result<api::Members>> list_members(const Call& call) {
  PREDA_CO_TRY(const auto group, co_await call.membership.group(call.deadline(kMetadataTimeout)));
  const auto topology = co_await call.meta.topology(call.deadline(kMetadataTimeout));
  api::Members body{.group = fmt::format("{:016x}", group.group), .last_index = group.last_index};
  for (const cluster::MemberReport& member : group.members) {
    body.members.push_back({.node = id_of(member.node),
                            .name = id_of(member.node),
                            .replica = fmt::format("{:016x}", member.replica),
                            .votes = member.is_voter,
                            .leads = member.is_leader,
                            .heard = member.is_heard,
                            .needs_snapshot = member.needs_snapshot,
                            .stored_index = member.stored_index});
    if (!topology) continue;
    const auto node = std::ranges::find(topology->nodes, member.node, &NodeRecord::node);
    if (node != topology->nodes.end()) body.members.back().name = node->name;
  }
  co_return body;
}

MemberVerb member_verb(std::string_view verb) {
  if (verb == "add") return MemberVerb::add;
  if (verb == "promote") return MemberVerb::promote;
  if (verb == "demote") return MemberVerb::demote;
  return verb == "remove" ? MemberVerb::remove : MemberVerb::transfer;
}

Task<Result<api::Members>> change_member(const Call& call) {
  const std::string& name = call.parameters[0];
  const MemberVerb verb = member_verb(call.parameters[1]);
  PREDA_CO_TRY(const auto topology, co_await call.meta.topology(call.deadline(kMetadataTimeout)));
  const auto node = std::ranges::find_if(topology.nodes, [&](const NodeRecord& each) {
    return each.name == name || id_of(each.node) == name;
  });
  if (node == topology.nodes.end())
    co_return make_error(ErrorCode::NotFound, "the cluster has no node \"" + name + "\"");
  if (node->is_departed && verb != MemberVerb::remove) co_return make_error(Reason::node_removed);
  PREDA_CO_CHECK(
      co_await call.membership.change_by_operator(call.env.clock, call.meta, verb, node->node));
  co_return co_await list_members(call);
}

class BackupStream final : public BodyStream {
 public:
  explicit BackupStream(std::unique_ptr<backup::BackupSource> source)
      : source_(std::move(source)) {}

  Task<Result<Buffer>> read() override { return source_->read(); }
  Task<void> close() override { return source_->close(); }

 private:
  std::unique_ptr<backup::BackupSource> source_;
};

Task<Result<Response>> get_backup(const Call& call) {
  PREDA_CO_TRY(auto source, co_await call.backups.begin(call.deadline(kMetadataTimeout)));
  Response response;
  response.stream = std::make_unique<BackupStream>(std::move(source));
  co_return response;
}

Task<Result<api::BackupState>> show_schedule(const Call& call) {
  PREDA_CO_TRY(const auto state, co_await call.backups.state(call.deadline(kMetadataTimeout)));
  const backup::BackupResult& last = state.last;
  api::BackupState body;
  body.last = {last.made_ms, last.tried_ms,     last.key,       last.bytes,
               last.problem, last.scheduled_ms, last.ring_epoch};
  if (const auto& plan = state.schedule)
    body.schedule =
        api::BackupSchedule{plan->endpoint,      plan->region, plan->bucket,      plan->prefix,
                            plan->access_key_id, plan->ca_pem, plan->every_hours, plan->keep};
  co_return body;
}

Task<Result<api::BackupState>> replace_schedule(const Call& call,
                                                std::optional<backup::BackupSchedule> plan) {
  PREDA_CO_CHECK(
      co_await call.backups.set_schedule(std::move(plan), call.deadline(kMetadataTimeout)));
  co_return co_await show_schedule(call);
}

Task<Result<api::BackupState>> put_schedule(const Call& call, api::SetBackupSchedule request) {
  return replace_schedule(call,
                          backup::BackupSchedule{.endpoint = request.endpoint,
                                                 .region = request.region,
                                                 .bucket = request.bucket,
                                                 .prefix = request.prefix,
                                                 .access_key_id = request.access_key_id,
                                                 .secret_access_key = request.secret_access_key,
                                                 .ca_pem = request.ca_pem,
                                                 .every_hours = request.every_hours,
                                                 .keep = request.keep});
}

Task<Result<api::BackupState>> end_schedule(const Call& call) {
  return replace_schedule(call, std::nullopt);
}

}  // namespace

std::span<const Route> metadata_routes() {
  static constexpr std::array kRoutes{
      route<list_members>(api::kListMembers, Audience::operators, "predastore:ListMembers",
                          "List the metadata replicas, as the leader sees them."),
      route<get_backup>(api::kGetBackup, Audience::operators, "predastore:GetBackup",
                        "Download a consistent metadata backup. It contains all acknowledged "
                        "writes, and the secret keys. An aborted response is incomplete.",
                        {.content_type = kBinaryContentType, .sessions = Sessions::never}),
      route<show_schedule>(api::kGetSchedule, Audience::operators, "predastore:GetBackupSchedule",
                           "Show the backup schedule and its last result."),
      route<put_schedule>(api::kSetSchedule, Audience::operators, "predastore:SetBackupSchedule",
                          "Schedule backups to another S3 store. The first one starts immediately.",
                          {.sessions = Sessions::never}),
      route<end_schedule>(api::kEndSchedule, Audience::operators, "predastore:EndBackupSchedule",
                          "Stop scheduled backups.", {.sessions = Sessions::never}),
      route<change_member>(api::kChangeMember, Audience::operators, "predastore:ChangeMember",
                           "Change the metadata replica of a node, by name or id. Changes are "
                           "committed one at a time, and rejected if they would lose the quorum."),
  };
  return kRoutes;
}

}  // namespace predastore::admin
