#include "node/node.h"

#include <algorithm>

#include "base/build_name.h"
#include "cluster/members/founders.h"
#include "cluster/members/metadata_contacts.h"
#include "meta/queries/own_nodes.h"
#include "meta/service/upgrade.h"
#include "model/node_digest.h"
#include "node/node_parts.h"
#include "raft/copies/copies.h"
#include "telemetry/log.h"

namespace predastore::node {

namespace {

constexpr Duration kRetryAfter = 200ms;
constexpr Duration kAttemptTimeout = 5s;
constexpr Duration kLeaderTimeout = 1s;
// The leader first compares the journal files of a returning node with its log.
constexpr Duration kFirstSweepDelay = 15s;
constexpr std::size_t kEarlyDamageMax = 100'000;

Environment metadata_env_of(Environment env, const NodeOptions& options) {
  if (!options.metadata_threads.has_value()) return env;
  const MetadataThreads& threads = *options.metadata_threads;
  return Environment{env.executor,   env.clock,         env.random,
                     *threads.files, *threads.blocking, env.external_network};
}

}  // namespace

Node::Node(Environment env, net::Transport& transport, NodeOptions options)
    : env_(env),
      metadata_env_(metadata_env_of(env, options)),
      transport_(transport),
      options_(std::move(options)),
      parts_(std::make_unique<Parts>(env, *this, transport)) {
  options_.has_room = [this, has_reserve = std::move(options_.has_room)] {
    return !parts_->metadata_space.is_full() && (!has_reserve || has_reserve());
  };
}

Node::~Node() = default;

Task<Result<std::unique_ptr<Node>>> Node::open(Environment env, net::Transport& transport,
                                               NodeOptions options) {
  cluster::limit_founders(options.config.nodes);
  std::unique_ptr<Node> node{new Node{env, transport, std::move(options)}};
  const Result<void> opened = co_await node->open_parts();
  if (!opened) {
    // A drive is closed before it goes, even if the rest could not be opened.
    if (node->parts_->drives) (void)co_await node->parts_->drives->close();
    co_return opened.error();
  }
  node->open_view();
  node->attach_handlers();
  co_return std::move(node);
}

Task<Result<void>> Node::open_parts() {
  PREDA_CO_CHECK(co_await open_drives());
  const Result<void> opened = co_await open_metadata();
  if (!opened && options_.copies) {
    const ErrorCode code = opened.error().code;
    if (code == ErrorCode::Io || code == ErrorCode::NoSpace || code == ErrorCode::Corruption)
      (void)co_await options_.copies->leave(opened.error().to_string());
  }
  PREDA_CO_CHECK(opened);
  co_return co_await open_services();
}

// What a drive finds while it is opened waits until there is somebody to repair it.
void Node::note_damage(const ShardKey& key) {
  if (parts_->repairer) {
    parts_->repairer->report_damage(key);
  } else if (parts_->early_damage.size() < kEarlyDamageMax) {
    parts_->early_damage.insert(key);
  }
}

// A copy of another machine is to find out what it is before it votes, stores or answers anything.
Task<void> Node::run() {
  Parts& parts = *parts_;
  parts.server.serve_only(rpc::MessageType::presence);
  parts.serving.spawn(parts.server.run());
  // Clone detection needs the peers, which may have left their configured addresses.
  co_await parts.addresses->locate(env_.clock.now() + 1s);
  parts.tasks.start_now(parts.groups);
  parts.tasks.start_now(*parts.identity, options_.presence.has_value());
  co_await parts.identity->wait_until_clear();
  serving_since_ = env_.clock.now();
  parts.server.serve_all();
  parts.serving.spawn(parts.replica->run());
  parts.duties.spawn(parts.meta->run());
  start_upgrade_tasks();
  start_tasks();
  parts.duties.spawn(enter_service());
  is_running_ = true;
  parts.running.notify_all();
  (void)co_await parts.serving.join();
  (void)co_await parts.duties.join();
}

// These run at any feature level, beside nodes of any release.
void Node::start_upgrade_tasks() {
  Parts& parts = *parts_;
  parts.tasks.start_now(parts.clocks);
  parts.duties.spawn(find_leader());
  parts.tasks.start_now(*parts.address_flush);
  parts.tasks.start_now(*parts.address_exchange, options_.prober != nullptr);
  parts.tasks.start_now(*parts.members_writer, !parts.members_file->path().empty());
  parts.tasks.start_now(*parts.registry);
  parts.tasks.start_now(*parts.upgrades);
  parts.duties.spawn(watch_room());
  parts.duties.spawn(watch_metadata_space());
  if (options_.on_data_disk_failed && !is_read_only()) parts.duties.spawn(watch_data_disk());
  if (options_.copies) parts.duties.spawn(follow_drives());
}

// These are held until enter_service().
void Node::start_tasks() {
  Parts& parts = *parts_;
  parts.tasks.start(*parts.heal_peers);
  parts.tasks.start(*parts.saver);
  parts.tasks.start(*parts.drive_manager, config().is_saved_on_drives);
  parts.tasks.start(*parts.repairer, options_.run_repair);
  parts.tasks.start(*parts.care, options_.run_repair);
  parts.tasks.start(*parts.balance, options_.run_repair);
  parts.tasks.start(*parts.adopter, options_.run_repair);
  if (options_.run_repair) {
    parts.tasks.add_nested(parts.repairer->healer());
    parts.tasks.add_nested(parts.care->audit());
    parts.growing->start(parts.tasks);
    parts.tasks.start(*parts.refit, !is_read_only());
  }
  parts.tasks.start(*parts.promotions);
  parts.tasks.start(*parts.votes);
  parts.tasks.start(*parts.key_usage, !is_read_only());
  parts.tasks.start(*parts.disk_meter);
  parts.tasks.start(*parts.space_recorder, !is_read_only());
  parts.tasks.start(*parts.automatic_growth);
  parts.attached->start(parts.tasks, is_read_only());
}

Task<void> Node::enter_service() {
  Parts& parts = *parts_;
  const auto look_again = [&parts] { parts.upgrades->wake(); };
  if (!co_await parts.level_gate->open(&parts.stopping, look_again)) co_return;
  parts.tasks.release();
  parts.duties.spawn(store_root_key());
  if (options_.on_data_disk_failed && !is_read_only())
    parts.duties.spawn(forget_faults_of_replaced_disks());
  in_service_since_ = env_.clock.now();
  parts.running.notify_all();
}

// The simulator models a node of an old release by a low `known_level`.
FeatureLevel Node::lowest_served_level() const {
  return std::min(options_.known_level, kLowestServedLevel);
}

Task<void> Node::wait_until_in_service() {
  while (!in_service_since_) co_await parts_->running.wait();
}

Task<void> Node::wait_until_running() {
  while (!is_running_) co_await parts_->running.wait();
}

void Node::give_up() { parts_->meta->give_up(); }
void Node::note_rejection(NodeId peer) { parts_->registry->note_rejection(peer); }
void Node::announce_stop() { parts_->survey->set_stopping(); }

void Node::drain() {
  announce_stop();
  parts_->attached->notify(features::Event::draining);
  features().journal->departure().announce_stop();
}

Task<Result<void>> Node::complete_journal(Instant deadline) {
  if (is_read_only() || !in_service_since_) co_return Result<void>{};
  co_return co_await features().journal->departure().complete(others(), deadline);
}

// First nobody asks any more, then what would have answered goes; the stores last.
Task<void> Node::stop() {
  Parts& parts = *parts_;
  parts.stopping.stop();
  // run() may still be waiting for the identity check, and starts the other tasks after it.
  parts.identity->stop();
  parts.groups.stop();
  co_await wait_until_running();
  give_up();
  parts.tasks.stop();
  parts.attached->notify(features::Event::stopping);
  co_await parts.replica->stop();
  co_await transport_.stop();
  (void)co_await parts.serving.join();
  co_await parts.meta->stop();
  (void)co_await parts.duties.join();
  co_await stop_stores();
  if (options_.copies) co_await options_.copies->close();
  const Result<void> closed = co_await parts.drives->close();
  co_await parts.attached->close();
  co_await parts.disk_meter->close();
  if (!closed)
    telemetry::log_warn("failed to close drives", {{"error", closed.error().to_string()}});
}

// The first key of a new cluster comes from a file that every node has; whichever node is first
// puts it into the metadata. It is done once: the key may have been disabled or removed since.
Task<void> Node::store_root_key() {
  if (!options_.root_key) co_return;
  while (!parts_->stopping.is_stopping()) {
    const Instant deadline = env_.clock.now() + kAttemptTimeout;
    access::AccessKey key = *options_.root_key;
    const Result<void> stored = co_await parts_->keys->create_first(std::move(key), deadline);
    if (stored) {
      const auto secret = co_await parts_->keys->secret_of(options_.root_key->id, deadline);
      if (secret && *secret && **secret != options_.root_key->secret)
        telemetry::log_warn(
            "ignored the secret in s3.root_key_file because the cluster stores a different secret "
            "for this key. Use `predastore key rotate` to change a secret",
            {{"file", config().root_key_file}, {"access_key_id", options_.root_key->id}});
      co_return;
    }
    (void)co_await parts_->stopping.sleep_for(kRetryAfter);
  }
}

Task<Result<cluster::NodeStatus>> Node::ping(NodeId node, Instant deadline) {
  return parts_->peers.ping(node, deadline);
}

std::vector<NodeId> Node::others() const {
  if (!parts_->registry) return {};
  std::vector<NodeId> others = cluster::member_ids(registry().nodes());
  std::erase(others, config().node_id);
  return others;
}

Task<std::vector<Duration>> Node::clock_offsets(Instant deadline) {
  return parts_->clocks.offsets(others(), deadline);
}

Task<Result<void>> Node::wait_until_ready(Instant deadline) {
  for (;;) {
    const Instant now = env_.clock.now();
    const Instant attempt_deadline = std::min(deadline, now + kAttemptTimeout);
    const auto state = co_await parts_->meta->cluster_state(attempt_deadline);
    if (state && in_service_since_) co_return Result<void>{};
    if (env_.clock.now() + kRetryAfter >= deadline || parts_->stopping.is_stopping())
      co_return state ? meta::upgrade_pending_error() : state.error();
    (void)co_await parts_->stopping.sleep_for(kRetryAfter);
  }
}

bool Node::is_voter() const {
  for (const NodeEntry& entry : config().nodes) {
    if (entry.id == config().node_id) return entry.has_meta;
  }
  return true;
}

// A replica that forgets its votes and entries must not take part in a larger group.
Result<void> Node::check_sole_replica() const {
  if (parts_->replica->group().members.size() == 1 && parts_->replica->status().is_voter) return {};
  return make_error(ErrorCode::Io,
                    config().read_only_reason +
                        ", but that requires a single node with intact metadata. Repair the file "
                        "system or copy it to another disk, and then run `predastore recover`");
}

Task<Result<void>> Node::open_metadata() {
  PREDA_CO_CHECK(co_await open_state());
  co_await remember_nodes();
  PREDA_CO_CHECK(co_await open_replica());
  if (is_read_only()) {
    PREDA_CO_CHECK(check_sole_replica());
  }
  if (is_voter()) explain_missing_metadata();
  meta::MetaOptions meta_options;
  meta_options.self = config().node_id;
  if (is_voter()) meta_options.bootstrap = bootstrap();
  meta_options.write_epoch_interval = options_.write_epoch_interval;
  meta_options.flush = options_.flush;
  meta_options.read_only_reason = config().read_only_reason;
  meta_options.lowest_served_level = lowest_served_level();
  meta_options.voters = [this] { return registry().voters(); };
  meta_options.others = [this,
                         contacts = cluster::MetadataContacts{meta_options.voters}]() mutable {
    return parts_->registry ? contacts.select(others()) : std::vector<NodeId>{};
  };
  meta_options.stamp_time = [this] { return parts_->clocks.time().now(); };
  meta_options.agree_time = std::bind_front(&cluster::Clocks::entry_time, &parts_->clocks);
  meta_options.wait_for_time =
      std::bind_front(&cluster::Clocks::wait_until_confirmed, &parts_->clocks);
  parts_->meta =
      meta::ReplicatedMetaService::make(env_, std::move(meta_options), *parts_->state_machine,
                                        *parts_->replica, &parts_->server, &parts_->client);
  parts_->identities = std::make_unique<access::AccessStore>(env_, meta());
  parts_->access_cache = std::make_unique<access::AccessCache>(env_, *parts_->identities);
  parts_->keys = std::make_unique<access::AccessKeys>(*parts_->identities, *parts_->meta);
  parts_->key_usage = std::make_unique<access::KeyUsage>(env_.clock, meta(), *parts_->identities);
  if (options_.root_key) parts_->identities->expect_first_key(options_.root_key->id);
  open_control_plane();
  co_return Result<void>{};
}

// Nodes that are not durable in this replica come with what the leader sends: it must be asked
// before the metadata can be read, and so its address must be known.
Task<void> Node::find_leader() {
  // Only a founder knows at its start that it should have a replica.
  Instant explain_at = is_voter() ? kNever : env_.clock.now() + kAttemptTimeout;
  while (!parts_->stopping.is_stopping()) {
    const std::vector<NodeRecord> nodes = co_await meta::nodes_known_to(*parts_->state_machine);
    if (registry().was_read()) co_return;
    for (const NodeRecord& node : nodes)
      parts_->addresses->add(cluster::AddressSource::stored,
                             {node.node, node.name, node.cluster_address});
    const auto state = co_await parts_->meta->cluster_state(env_.clock.now() + kLeaderTimeout);
    if (state) co_return;
    if (env_.clock.now() >= explain_at) {
      explain_missing_metadata();
      explain_at = kNever;
    }
    (void)co_await parts_->stopping.sleep_for(kRetryAfter);
  }
}

// A damaged state opens too. The replica rebuilds it from the log, or fetches another one.
Task<Result<void>> Node::open_state() {
  if (parts_->state_machine) co_return Result<void>{};
  const std::string directory = meta_directory(config()) + "/state";
  const OpenKv open_kv = options_.open_metadata_kv ? options_.open_metadata_kv : options_.open_kv;
  PREDA_CO_TRY(parts_->state_machine,
               co_await meta::StateMachine::open_or_damaged(metadata_env_, directory, open_kv));
  parts_->state_machine->set_inline_budget(config().metadata.inline_bytes);
  co_return Result<void>{};
}

Task<Result<void>> Node::open_services() {
  const object::ObjectOptions options = object_options();
  PREDA_CO_CHECK(object::ChunkedObjectStore::check(options));
  parts_->shared_objects.emplace(options);
  parts_->chunks = std::make_unique<chunk::ChunkService>(
      env_, *parts_->shards, chunk_options(), [this](const ShardKey& key) { note_damage(key); });
  parts_->objects = std::make_unique<object::ChunkedObjectStore>(
      env_, *parts_->meta, *parts_->chunks, options, *parts_->shared_objects);
  parts_->metered =
      std::make_unique<MeteredObjects>(parts_->meter, *parts_->objects, options_.has_room);
  open_repair();
  cluster::Growing::Services services{*parts_->meta,
                                      *parts_->chunks,
                                      *parts_->shards,
                                      *parts_->heal_peers,
                                      [this](const ShardKey& key) { note_damage(key); },
                                      [this] { return parts_->heal_peers->load(); },
                                      config().is_rs_automatic,
                                      std::bind_front(&Node::check_journal_left, this)};
  parts_->growing = std::make_unique<cluster::Growing>(env_, parts_->peers, services);
  attach_features();
  open_drive_tasks();
  repair::AdoptOptions adopt;
  adopt.self = config().node_id;
  adopt.configured_nodes = parts_->registry->nodes();
  parts_->adopter = std::make_unique<repair::Adopter>(env_, adopt, *parts_->meta,
                                                      parts_->care->own_shards(), *parts_->shards);
  parts_->care->may_sweep = [this] {
    return parts_->adopter->is_done() && in_service_since_ &&
           env_.clock.now() >= *in_service_since_ + kFirstSweepDelay;
  };
  for (const ShardKey& key : parts_->early_damage) parts_->repairer->report_damage(key);
  parts_->early_damage.clear();
  co_return Result<void>{};
}

Task<Result<void>> Node::check_journal_left(NodeId node, Instant deadline) const {
  return features().journal->departure().check_released({node}, deadline);
}

void Node::open_repair() {
  cluster::HealPeers::Access access{parts_->peers, registry(), [this](repair::RepairOrder order) {
                                      return parts_->repairer->repair(order);
                                    }};
  access.batch_here = [this](repair::RepairBatch batch) {
    return parts_->repairer->repair_batch(std::move(batch));
  };
  access.move_here = [this](repair::MoveOrder order) {
    return parts_->repairer->move_chunk(std::move(order));
  };
  access.copy_here = [this](repair::CopyOrder order) {
    return parts_->repairer->copy_chunk(std::move(order));
  };
  access.near_full_share = config().near_full_percent / 100.0;
  access.full_share = config().full_percent / 100.0;
  parts_->heal_peers =
      std::make_unique<cluster::HealPeers>(env_, parts_->client, std::move(access));
  repair::RepairOptions options;
  options.heal.interval = options_.repair_interval;
  options.heal.feed = &parts_->state_machine->repair_feed();
  options.report_interval = options_.repair_interval;
  options.wait_for_journal = [this](WriteEpoch newest, Instant deadline) {
    return features().journal->wait_for_garbage(newest, deadline);
  };
  repair::Repairer::Loads loads;
  loads.node = [this] { return parts_->meter.load(); };
  loads.cluster = [this] { return parts_->heal_peers->load(); };
  parts_->repairer = std::make_unique<repair::Repairer>(
      env_, options, *parts_->meta, *parts_->chunks, *parts_->shards, *parts_->heal_peers,
      [this] { return is_leader(); }, std::move(loads));
}

bool Node::is_leader() const { return parts_->replica->leads(); }

cluster::NodeStatus Node::status() const {
  cluster::NodeStatus status;
  status.node = config().node_id;
  status.replica = parts_->replica->status();
  status.drive = parts_->drives->status();
  status.drives = parts_->drives->drives();
  for (shard::DriveInfo& drive : status.drives)
    drive.has_data_directory = drive.has_io_errors && parts_->data_file_system != 0 &&
                               drive.status.file_system == parts_->data_file_system;
  status.upkeep = parts_->care->status();
  if (is_read_only()) status.upkeep = {};  // the verification never starts
  if (parts_->scrub != nullptr) status.integrity = parts_->scrub->status();
  if (auto& own = status.integrity; own && options_.copies) {
    own->last_findings += options_.copies->scrub_findings();
    if (options_.copies->is_scrub_pending()) own->is_scrubbing = own->has_priority = true;
  }
  status.heal = parts_->repairer->status();
  status.node_digest = node_digest(parts_->registry->nodes());
  status.clones = parts_->identity->clones();
  status.version = build_name();
  status.feature_level = options_.known_level;
  status.is_metadata_near_full = status.replica.is_voter && parts_->metadata_space.is_near_full();
  status.is_metadata_full = !is_read_only() && !options_.has_room();
  status.is_starting = is_starting_;
  status.is_catching_up = is_catching_up_;
  status.is_adopting = options_.run_repair && !parts_->adopter->is_done();
  if (status.is_adopting) status.adoption_progress = parts_->adopter->progress();
  const Instant now = env_.clock.now();
  if (is_running_) status.uptime = now - serving_since_;
  status.uploads = parts_->shared_objects->uploads->summary(now);
  if (options_.lane_status) status.lane = options_.lane_status();
  return status;
}

RsConfig Node::rs() const { return parts_->automatic_growth->rs(); }
meta::MetaService& Node::meta() { return *parts_->meta; }
const cluster::Registry& Node::registry() const { return *parts_->registry; }
const cluster::Upgrades& Node::upgrades() const { return *parts_->upgrades; }
const cluster::LevelGate& Node::level_gate() const { return *parts_->level_gate; }
object::ObjectStore& Node::objects() { return *parts_->metered; }
access::AccessKeys& Node::keys() { return *parts_->keys; }
access::AccessCache& Node::access() { return *parts_->access_cache; }
shard::ShardService& Node::shards() { return *parts_->shards; }
shard::DriveSet& Node::drives() { return *parts_->drives; }
repair::DriveCare& Node::care() { return *parts_->care; }
raft::Replica& Node::replica() { return *parts_->replica; }
cluster::MemberReplica& Node::members() { return *parts_->replica; }
cluster::Membership& Node::membership() { return *parts_->membership; }
cluster::ClusterView& Node::view() { return *parts_->view; }
const features::Shared& Node::features() const { return parts_->shared; }
kms::KeyService& Node::key_service() { return *features().key_service; }
TaskList& Node::tasks() { return parts_->tasks; }
meta::StateMachine& Node::state() { return *parts_->state_machine; }

}  // namespace predastore::node
