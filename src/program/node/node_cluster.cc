// Connects a node to the control plane in cluster/, and to the features.
#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "base/shell_word.h"
#include "meta/queries/own_nodes.h"
#include "meta/settings.h"
#include "node/local_node.h"
#include "node/node.h"
#include "node/node_parts.h"
#include "node/startup/apply_file_watch.h"
#include "raft/copies/copies.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::node {
namespace {

Task<Result<bool>> was_ever_registered(meta::MetaService* meta, NodeId node, Instant deadline) {
  PREDA_CO_TRY(const meta::Topology topology, co_await meta->topology(deadline));
  co_return std::ranges::count(topology.nodes, node, &NodeRecord::node) > 0;
}

Task<cluster::NodeDisks> measure_disks(cluster::DiskMeter* meter, const meta::StateMachine* state,
                                       Instant deadline) {
  std::vector<cluster::PlaceUse> places = co_await meter->measure(deadline);
  co_return cluster::NodeDisks{std::move(places), state->inline_bytes(),
                               state->bytes_since_flush()};
}

}  // namespace

// A configuration does not name the nodes that joined after it was written. The first node takes
// them from its replica. A node without metadata takes them from the members file.
Task<void> Node::remember_nodes() {
  parts_->members_file =
      std::make_unique<cluster::MembersFile>(env_.files, config().cluster_id, config().path);
  std::vector<NodeEntry> known = co_await parts_->members_file->load();
  for (const NodeEntry& node : known) parts_->last_members.push_back(node.id);
  parts_->addresses =
      std::make_unique<cluster::AddressBook>(env_, config().node_id, transport_, options_.prober);
  cluster::AddressBook& book = *parts_->addresses;
  book.add_seeds(config().startup.peer_hosts, config().cluster_address);
  for (const NodeEntry& node : config().nodes) {
    book.add(cluster::AddressSource::configured, {node.id, node.name, node.cluster_address});
    telemetry::remember_node_name(node.id, node.name);
  }
  for (const NodeEntry& node : known) {
    book.add(cluster::AddressSource::stored, {node.id, node.name, node.cluster_address});
    telemetry::remember_node_name(node.id, node.name);
  }
  const std::vector<NodeRecord> nodes = co_await meta::nodes_known_to(*parts_->state_machine);
  if (known.empty()) parts_->last_members = cluster::member_ids(nodes);
  // A damaged state lists no nodes, and one beside suspended copies is obsolete.
  if (!nodes.empty() && !(options_.copies && options_.copies->suspension())) known.clear();
  for (const NodeRecord& node : nodes) {
    book.add(cluster::AddressSource::stored, {node.node, node.name, node.cluster_address});
    if (config().nodes.size() > 1) continue;
    known.push_back(
        {node.node, node.name, node.cluster_address, node.s3_address, node.admin_address, false});
  }
  for (NodeEntry& node : known) {
    if (std::ranges::count(config().nodes, node.id, &NodeEntry::id) > 0) continue;
    options_.config.nodes.push_back(std::move(node));
  }
}

void Node::explain_missing_metadata() const {
  if (parts_->replica->group_id() != 0) return;
  // The replica has logged its damage, and no leader can appear.
  if (parts_->addresses->peers().empty() && !parts_->replica->status().failure.empty()) return;
  if (!parts_->members_file->exists() && !parts_->had_data) return;
  std::string advice = fmt::format(
      "If no other node is a metadata voter, mount the data directory. If the metadata is lost, "
      "stop one node and run `predastore recover --config {}` there. It finds the newest source, "
      "and uses `meta restore --from-drives` or `meta recover`. "
      "To start an empty cluster instead, delete the data and the members file ({}) of every node",
      shell_word(config().path), parts_->members_file->path());
  if (!parts_->replica->status().failure.empty())
    advice = "If no leader appears, stop one node and run `predastore recover` there";
  telemetry::log_warn("found no usable metadata for an existing cluster; waiting for its leader",
                      {{"directory", config().data_dir}, {"advice", advice}});
}

cluster::RollbackCheck::Access Node::rollback_access() {
  cluster::RollbackCheck::Access access;
  if (!options_.presence) return access;  // commit indexes arrive with presence messages
  access.sole_voter_index = [this]() -> std::optional<std::uint64_t> {
    const raft::GroupStatus group = parts_->replica->group();
    if (cluster::count_voters(group) != 1 || !parts_->replica->status().is_voter)
      return std::nullopt;
    return group.last_index;
  };
  access.is_listed = [this](NodeId node) {
    return std::ranges::count(registry().nodes(), node, &NodeRecord::node) > 0;
  };
  access.was_registered = [this](NodeId node) {
    return was_ever_registered(&meta(), node, env_.clock.now() + 2s);
  };
  access.retire_replica = [this] {
    // The forked log may have any length. The real index is recorded after the node has rejoined.
    parts_->members_file->set_growth(
        {parts_->replica->group_id(), std::numeric_limits<std::uint64_t>::max()});
    return parts_->members_file->store(registry().nodes());
  };
  return access;
}

// Whether or not it votes: it may be told to, and without a replica it goes to the leader with
// everything.
Task<Result<void>> Node::open_replica() {
  cluster::MemberReplicaOptions options;
  options.directory = meta_directory(config());
  options.cluster = config().cluster_id;
  options.self = config().node_id;
  for (const NodeEntry& entry : config().nodes) {
    if (entry.has_meta) options.first_voters.push_back(entry.id);
  }
  parts_->had_data = parts_->drives->status().live_bytes > 0;
  if (!parts_->had_data) parts_->had_data = co_await features::has_journal_files(env_, &drives());
  options.holds_shards = parts_->had_data;
  options.is_founded = parts_->members_file->exists();
  options.growth = parts_->members_file->growth();
  options.voters = [this, first_voters = options.first_voters] {
    return parts_->registry ? registry().voters() : first_voters;
  };
  options.note_promotion = [this](NodeId node, Instant deadline) {
    return meta::settings::kPromotion.put(meta(), 1, deadline, meta::settings::id_of(node));
  };
  options.replica.election_timeout = options_.election_timeout;
  options.replica.heartbeat_interval = options_.heartbeat_interval;
  const auto space = co_await metadata_env_.files.space(config().data_dir);
  const RaftLogSizes log = raft_log_sizes(space ? *space : SpaceInfo{}, options_.raft_log_bytes);
  options.replica.log_bytes_max = log.retained_bytes;
  options.replica.retained_after = [this] { return features().journal->retained_after(); };
  options.replica.copies = options_.copies.get();
  options.replica.log_file_bytes = log.file_bytes;
  cluster::RemoteReplica::Ask ask = [this](NodeId node, Instant deadline) {
    return ping(node, deadline);
  };
  // Those that call know where the leader is, even if this node has lost all that it knew.
  cluster::RemoteReplica::Nodes peers = [this] {
    std::vector<NodeId> known = others();
    for (const NodeId caller : parts_->callers) {
      if (std::ranges::find(known, caller) == known.end()) known.push_back(caller);
    }
    return known;
  };
  const cluster::MemberReplica::Parts parts{parts_->server, parts_->client, *parts_->state_machine};
  PREDA_CO_TRY(parts_->replica,
               co_await cluster::MemberReplica::open(metadata_env_, std::move(options), parts,
                                                     std::move(ask), std::move(peers)));
  cluster::GroupGuard::Access groups;
  groups.data_directory = config().data_dir;
  groups.cluster = config().cluster_id;
  groups.group = [this] { return parts_->replica->group_id(); };
  groups.refuse = options_.refuse;
  groups.commit_index = [this] { return parts_->replica->status().commit_index; };
  groups.rollback = rollback_access();
  co_return co_await parts_->groups.open(std::move(groups));
}

meta::Bootstrap Node::bootstrap() const {
  meta::Bootstrap bootstrap;
  bootstrap.cluster_id = config().cluster_id;
  bootstrap.limits = options_.limits;
  bootstrap.vnodes_per_slot = config().tunables.vnodes_per_slot;
  bootstrap.feature_level = options_.first_level;
  bootstrap.is_administered_by_nodes = options_.is_administered_by_nodes;
  bootstrap.account_id = config().s3_account_id;
  for (const NodeEntry& entry : config().nodes) {
    bootstrap.nodes.push_back(cluster::to_node_record(entry));
  }
  if (config().nodes.size() >= config().rs.width()) return bootstrap;
  for (const NodeEntry& entry : config().nodes) {
    RingSlot slot;
    slot.slot = SlotId{static_cast<SlotId::raw_type>(bootstrap.slots.size())};
    slot.node = entry.id;
    slot.drives = entry.drives;
    bootstrap.slots.push_back(std::move(slot));
  }
  return bootstrap;
}

void Node::open_control_plane() {
  parts_->registry = std::make_unique<cluster::Registry>(
      env_, local_node(config()), *parts_->addresses, *parts_->meta, *parts_->meta,
      options_.refuse_peers, [this] { return parts_->server.was_reached(); });
  if (!parts_->last_members.empty()) parts_->registry->recall_members(parts_->last_members);
  parts_->registry->when_removed([this] {
    telemetry::log_error(
        "this node was removed from the cluster and stopped serving. Stop its service. If it was "
        "removed with --lose-data, `predastore node join --drives-of` recovers its data",
        {{"node", telemetry::node_name(config().node_id)}});
    give_up();
  });
  Parts& parts = *parts_;
  parts.membership = std::make_unique<cluster::Membership>(members());
  parts.promotions = std::make_unique<cluster::Promotions>(env_, meta(), members());
  parts.votes = std::make_unique<cluster::Votes>(env_, meta(), members(), parts.peers);
  parts.address_flush = std::make_unique<cluster::AddressFlush>(env_.clock, registry(), state());
  parts.address_exchange = std::make_unique<cluster::AddressExchange>(
      env_, parts.open_client, *parts.addresses, *parts.registry);
  // A restore reads the members from the copies on the drives.
  const auto save_on_drives = [this] { parts_->saver->wake(); };
  const cluster::MembersFileWriter::Parts writer{*parts.members_file, registry(), replica(),
                                                 parts.groups, save_on_drives};
  parts.members_writer = std::make_unique<cluster::MembersFileWriter>(env_.clock, writer);

  const cluster::Identity::Access identity{
      config().node_id, [this] { return cluster::member_ids(registry().nodes()); }, options_.refuse,
      &parts.groups};
  parts.identity =
      std::make_unique<cluster::Identity>(env_, parts.open_client, options_.presence, identity);

  const cluster::UpgradeOptions upgrade{.interval = options_.upgrade_interval,
                                        .wait = options_.upgrade_wait,
                                        .write_epoch_interval = options_.write_epoch_interval,
                                        .account_id = config().s3_account_id,
                                        .lowest_served_level = lowest_served_level(),
                                        .is_read_only = is_read_only()};
  parts.upgrades = std::make_unique<cluster::Upgrades>(env_, upgrade, meta(), parts.peers,
                                                       replica(), registry());
  parts.level_gate =
      std::make_unique<cluster::LevelGate>(env_, lowest_served_level(), state(), meta());
  parts.tasks.hold();

  const cluster::AutomaticGrowth::Options growth{
      config().rs, config().is_rs_automatic, config().near_full_percent / 100.0,
      !config().startup.peer_hosts.empty(), config().full_percent / 100.0};
  parts.automatic_growth =
      std::make_unique<cluster::AutomaticGrowth>(env_, growth, meta(), parts.peers);
}

void Node::attach_features() {
  Parts& parts = *parts_;
  features::Registry& attached = parts.attached.emplace(parts.server, parts.growing->job_runner());
  const auto& host = attached.create<features::Host>(
      features::LoopParts{env_, *parts.objects, meta()}, options_, meta_directory(config()),
      state(), members(), parts.client, drives(), *parts.identities, *parts.heal_peers,
      parts.peers.self().is_leader,
      [this] { return members().group_id() != 0 || registry().was_read(); },
      [this] { return rs(); }, *parts.saver, *parts.chunks);
  features::attach_all(attached, host, parts.shared);
  parts.members_file->on_change = [&parts] { parts.saver->wake(); };
  parts.saver->on_drive_change = [&attached] { attached.notify(features::Event::drives_changed); };
}

admin::Services Node::admin_services() {
  std::function<Task<admin::NodeFile>()> load_file;
  if (config().startup.apply_file) load_file = std::bind_front(load_apply_file, env_, &config());
  return {.env = env_,
          .meta = meta(),
          .view = view(),
          .survey = *parts_->survey,
          .membership = membership(),
          .keys = keys(),
          .key_usage = key_usage(),
          .identities = access(),
          .collector = collector(),
          .locator = *parts_->locator,
          .key_service = key_service(),
          .routes = parts_->attached->route_table(),
          .health_checks = parts_->attached->health_checks(),
          .level_gate = *parts_->level_gate,
          .node_name = config().node_name,
          .region = config().region,
          .bucket_rs = [this] { return rs(); },
          .drives = std::bind_front(&drives::DriveRouter::execute, parts_->drive_router.get()),
          .check_sweep = std::bind_front(features::check_sweep, features().journal, &meta()),
          .check_journal = std::bind_front(&Node::check_journal_left, this),
          .load_apply_file = std::move(load_file)};
}

void Node::open_view() {
  cluster::ClusterView::Sources sources{.local = local_node(config()),
                                        .near_full_share = config().near_full_percent / 100.0,
                                        .full_share = config().full_percent / 100.0,
                                        .meta = meta(),
                                        .peers = parts_->peers,
                                        .members = members(),
                                        .registry = registry(),
                                        .members_file = *parts_->members_file,
                                        .time = parts_->clocks.time(),
                                        .agreement = parts_->clocks.agreement(),
                                        .upgrades = upgrades(),
                                        .growth = *parts_->automatic_growth,
                                        .tasks = tasks(),
                                        .copies = copies()};
  parts_->view = std::make_unique<cluster::ClusterView>(env_, std::move(sources));
  parts_->refit = std::make_unique<cluster::AutomaticRefit>(env_, view());
  parts_->survey = std::make_unique<cluster::HealthSurvey>(env_, view(), parts_->client);
  parts_->disk_meter = std::make_unique<cluster::DiskMeter>(
      env_, std::bind_front(cluster::metered_places, config().data_dir, parts_->drives.get()));
  parts_->survey->measure_disks =
      std::bind_front(measure_disks, parts_->disk_meter.get(), parts_->state_machine.get());
  parts_->space_recorder = std::make_unique<cluster::SpaceRecorder>(env_, view());
  const NodeId self = config().node_id;
  parts_->locator = std::make_unique<cluster::ShardLocator>(self, *parts_->drives, parts_->client);
  parts_->collector =
      std::make_unique<activity::Collector>(env_, self, parts_->client, parts_->duties);
}

activity::Collector& Node::collector() { return *parts_->collector; }
access::KeyUsage& Node::key_usage() { return *parts_->key_usage; }

void Node::attach_handlers() {
  using Type = rpc::MessageType;
  features::Registry& attached = *parts_->attached;
  attached.messages({Type::ping}, parts_->peers);
  attached.messages({Type::health_report}, *parts_->survey);
  attached.messages({Type::clock}, parts_->clocks);
  attached.messages({Type::repair_chunk, Type::repair_batch, Type::move_chunk, Type::copy_chunk},
                    *parts_->heal_peers);
  attached.messages({Type::presence}, *parts_->identity);
  attached.messages({Type::addresses}, *parts_->address_exchange);
  attached.messages({Type::drive_call}, *parts_->drive_router);
  attached.messages({Type::locate_shards}, *parts_->locator);
  attached.messages({Type::fetch_activity, Type::read_trace}, *parts_->collector);
  parts_->server.admit_by([this](NodeId peer, rpc::MessageType type) -> Result<void> {
    if (journal::is_restore_request(type) || type == Type::addresses) return {};
    if (type != rpc::MessageType::presence) {
      PREDA_CHECK(parts_->groups.admit(peer, type));
    }
    parts_->callers.insert(peer);
    PREDA_CHECK(parts_->level_gate->admit(type));
    if (type == rpc::MessageType::read_index) {
      PREDA_CHECK(members().gate().check());
    }
    return parts_->upgrades->admit(peer, type);
  });
}

}  // namespace predastore::node
