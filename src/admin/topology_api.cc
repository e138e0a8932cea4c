#include "admin/topology_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <charconv>

#include "admin/growth_json.h"
#include "base/text.h"
#include "cluster/identity/join_record.h"
#include "digest/hash.h"
#include "repair/maintenance/adopter.h"

namespace predastore::admin {

namespace json = boost::json;

namespace {

constexpr Duration kTimeout = 10s;
constexpr Duration kLookTimeout = 1500ms;
constexpr std::uint32_t kPage = 1000;
constexpr std::uint64_t kCountedMax = 5'000'000;
constexpr const char* kLastVersion = "ring.staged.version";  // a setting

Result<NodeId> node_id_of(const std::string& text) {
  const auto raw = from_hex(text);
  if (!raw || raw->size() != sizeof(std::uint64_t))
    return make_error(ErrorCode::InvalidArgument, "\"id\" is to be 16 hexadecimal digits");
  std::uint64_t value = 0;
  for (const auto byte : *raw) value = value << 8 | static_cast<unsigned char>(byte);
  return NodeId{value};
}

bool is_true(const json::object& wanted, const char* key) {
  const json::value* value = wanted.if_contains(key);
  return value != nullptr && value->is_bool() && value->as_bool();
}

// Names a change: what the ring becomes, and from which epoch on.
std::string sum_of(const RingRecord& ring, RingEpoch from) {
  std::string text =
      fmt::format("{} {} {}", from.value(), ring.algorithm_version, ring.vnodes_per_slot);
  for (const RingSlot& slot : ring.slots)
    text +=
        fmt::format("\n{} {} {} {}", slot.slot.value(), slot.node.value(), slot.weight, slot.zone);
  return to_hex(as_bytes(digest::sha256(text)).first(6));
}

json::object counts_json(const repair::RingPreview::Counts& counts,
                         const std::vector<NodeRecord>& nodes) {
  json::object object;
  object["chunks"] = counts.chunks;
  object["chunks_moving"] = counts.chunks_moving;
  object["shards_moving"] = counts.shards_moving;
  object["bytes_moving"] = counts.bytes_moving;
  object["chunks_stuck"] = counts.chunks_stuck;
  json::object by_node;
  const auto at = [](const std::map<NodeId, std::uint64_t>& map, NodeId node) {
    const auto found = map.find(node);
    return found == map.end() ? std::uint64_t{0} : found->second;
  };
  for (const NodeRecord& node : nodes) {
    if (node.is_departed) continue;
    json::object shards;
    shards["before"] = at(counts.shards_before, node.node);
    shards["after"] = at(counts.shards_after, node.node);
    by_node[node.name] = std::move(shards);
  }
  object["shards"] = std::move(by_node);
  return object;
}

}  // namespace

Instant TopologyApi::deadline() const { return env_.clock.now() + kTimeout; }

Task<Result<std::string>> TopologyApi::answer(GrowthRequest request) {
  if (request.collection == "nodes") co_return co_await answer_nodes(std::move(request));
  co_return co_await answer_ring(std::move(request));
}

// ---- nodes

Task<Result<std::string>> TopologyApi::answer_nodes(GrowthRequest request) {
  if (request.name.empty()) {
    if (request.method == "GET") co_return co_await list_nodes();
    if (request.method == "POST") co_return co_await put_node(std::move(request.body));
    co_return make_error(ErrorCode::InvalidArgument, "GET or POST");
  }
  if (request.method != "POST") co_return nothing_there();
  PREDA_CO_TRY(const json::object wanted, object_of(request.body));
  PREDA_CO_TRY(NodeRecord node, co_await find_node(request.name));
  if (request.action == "join" && !node.is_departed)
    co_return co_await join(std::move(node), request.body);
  co_return co_await change_node(std::move(node), request.action, wanted);
}

Task<Result<std::string>> TopologyApi::list_nodes() {
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(deadline()));
  const cluster::ClusterReport report = co_await view_.look(env_.clock.now() + kLookTimeout);
  json::array list;
  for (const NodeRecord& node : topology.nodes) {
    json::object object = node_json(node, topology);
    const auto seen = std::ranges::find(report.nodes, node.node, &cluster::NodeReport::id);
    object["up"] = seen != report.nodes.end() && seen->is_up;
    if (seen != report.nodes.end()) object["voter"] = seen->is_voter;
    if (seen != report.nodes.end()) {
      object["used_bytes"] = seen->used_bytes;
      object["capacity_bytes"] = seen->capacity_bytes;
    }
    list.push_back(std::move(object));
  }
  json::object body;
  body["nodes"] = std::move(list);
  co_return json::serialize(body);
}

// One that has departed only if no other one has the name now.
Task<Result<NodeRecord>> TopologyApi::find_node(std::string name) {
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(deadline()));
  std::optional<NodeRecord> found;
  for (const NodeRecord& node : topology.nodes) {
    if (node.name != name && fmt::format("{:016x}", node.node.value()) != name) continue;
    if (!found || found->is_departed) found = node;
  }
  if (found) co_return *std::move(found);
  co_return make_error(ErrorCode::NotFound, "there is no node \"" + name + "\"");
}

Task<Result<std::string>> TopologyApi::put_node(std::string body) {
  PREDA_CO_TRY(const json::object wanted, object_of(body));
  NodeRecord node;
  PREDA_CO_TRY(node.node, node_id_of(text_of(wanted, "id")));
  node.name = text_of(wanted, "name");
  node.cluster_address = text_of(wanted, "cluster");
  node.s3_address = text_of(wanted, "s3");
  node.admin_address = text_of(wanted, "admin");
  if (wanted.contains("token")) {
    // First of all: a node that is registered without it could not be joined by its token.
    PREDA_CO_TRY(const cluster::JoinRecord record,
                 cluster::issued_token(
                     text_of(wanted, "token"),
                     static_cast<std::int64_t>(number_of(wanted, "expires_ms", 0)), now_ms()));
    meta::SettingChange change{cluster::join_setting(node.node), std::nullopt,
                               cluster::encode_join_record(record)};
    PREDA_CO_CHECK(co_await meta_.change_setting(std::move(change), deadline()));
  }
  if (wanted.contains("identity")) {
    std::string serial = text_of(wanted, "serial");
    std::string sealed = text_of(wanted, "identity");
    PREDA_CO_CHECK(
        co_await identities_.put(node.node, std::move(serial), std::move(sealed), deadline()));
  }
  PREDA_CO_CHECK(co_await meta_.put_node(node, deadline()));
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(deadline()));
  co_return json::serialize(node_json(node, topology));
}

std::int64_t TopologyApi::now_ms() const {
  return env_.clock.wall_now().time_since_epoch().count();
}

// By comparison with what was read, so that of two machines one is refused.
Task<Result<std::string>> TopologyApi::join(NodeRecord node, std::string body) {
  PREDA_CO_TRY(const json::object wanted, object_of(body));
  PREDA_CO_TRY(const auto stored,
               co_await meta_.get_setting(cluster::join_setting(node.node), deadline()));
  const cluster::JoinClaim claim{text_of(wanted, "token"), text_of(wanted, "machine")};
  PREDA_CO_TRY(const cluster::JoinRecord record, cluster::claim_join(stored, claim, now_ms()));
  const std::string drives_of = text_of(wanted, "drives_of");
  if (!drives_of.empty()) {
    PREDA_CO_CHECK(co_await take_drives(node.node, drives_of));
  }
  std::string text = cluster::encode_join_record(record);
  if (text != *stored) {
    meta::SettingChange change{cluster::join_setting(node.node), stored, std::move(text)};
    PREDA_CO_CHECK(co_await meta_.change_setting(std::move(change), deadline()));
  }
  json::object answer;
  answer["node"] = node.name;
  answer["state"] = "joined";
  if (!drives_of.empty()) answer["drives_of"] = drives_of;
  const json::value* done = wanted.if_contains("done");
  if (done != nullptr && done->is_bool() && done->as_bool()) {
    PREDA_CO_CHECK(co_await identities_.hand_over(node.node, deadline()));
  } else {
    PREDA_CO_TRY(const std::string sealed, co_await identities_.find(node.node, deadline()));
    if (!sealed.empty()) answer["identity"] = sealed;
  }
  co_return json::serialize(answer);
}

// The node is to look through them (repair/maintenance/adopter.h). Written down before it has them,
// so that nothing is swept from them.
Task<Result<void>> TopologyApi::take_drives(NodeId node, std::string removed) {
  PREDA_CO_TRY(const NodeId id, node_id_of(removed));
  PREDA_CO_TRY(const meta::ClusterState state, co_await meta_.cluster_state(deadline()));
  if (state.feature_level < feature::kDriveReuse)
    co_return make_error(ErrorCode::Conflict,
                         "drives of removed nodes are taken from feature level 4 on; `predastore "
                         "status` shows what it waits for");
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(deadline()));
  const auto found = std::ranges::find(topology.nodes, id, &NodeRecord::node);
  if (found == topology.nodes.end())
    co_return make_error(ErrorCode::NotFound, "the cluster never had a node " + removed);
  if (!found->is_departed)
    co_return make_error(ErrorCode::Conflict, "node " + found->name +
                                                  " was not removed: start it as it is, and it has "
                                                  "its drives");
  co_return co_await meta_.put_setting(repair::returned_setting(node), removed, deadline());
}

// Drain, activate, replace and remove. What was done already is done again without harm, for an
// answer may have been lost.
Task<Result<std::string>> TopologyApi::change_node(NodeRecord node, std::string verb,
                                                   json::object wanted) {
  ShapeOrder order;
  take_consent(wanted, &order);
  order.wish.node = node.node;
  order.node = node.name;
  const json::value* dead = wanted.if_contains("dead");
  order.wish.is_dead = dead != nullptr && dead->is_bool() && dead->as_bool();
  order.state = order.wish.is_dead ? "departed" : "draining";
  if (verb == "drain") {
    order.wish.verb = repair::ShapeVerb::drain;
    order.state = "draining";
  } else if (verb == "activate") {
    order.wish.verb = repair::ShapeVerb::activate;
    order.state = "active";
  } else if (verb == "remove") {
    order.wish.verb = repair::ShapeVerb::remove;
    order.state = "departed";
  } else if (verb == "replace") {
    order.wish.verb = repair::ShapeVerb::replace;
  } else {
    co_return nothing_there();
  }
  const std::string state = order.state;
  json::object done;
  if (node.is_departed) {
    if (state != "departed")
      co_return make_error(ErrorCode::NotFound, "node \"" + node.name + "\" was removed");
    if (!order.is_dry_run) {
      PREDA_CO_TRY(done, co_await shape_.repeat());
    }
  } else {
    if (order.wish.verb == repair::ShapeVerb::replace) {
      PREDA_CO_TRY(const NodeRecord other, co_await find_node(text_of(wanted, "with")));
      if (other.is_departed)
        co_return make_error(ErrorCode::Conflict, "node \"" + other.name + "\" was removed");
      order.wish.with = other.node;
    }
    PREDA_CO_TRY(done, co_await shape_.change(std::move(order)));
  }
  done["node"] = node.name;
  done["state"] = state;
  co_return json::serialize(done);
}

// ---- the ring

Task<Result<std::string>> TopologyApi::answer_ring(GrowthRequest request) {
  if (request.name.empty() && request.method == "GET") co_return co_await show_ring();
  if (request.method != "POST") co_return nothing_there();
  if (request.name == "assign") co_return co_await assign(std::move(request.body));
  if (request.name == "apply") co_return co_await apply(std::move(request.body));
  if (request.name == "revert") co_return co_await revert();
  co_return nothing_there();
}

Task<Result<std::optional<TopologyApi::Staged>>> TopologyApi::staged() {
  PREDA_CO_TRY(const auto text, co_await meta_.get_setting(meta::kStagedRing, deadline()));
  std::optional<Staged> none;
  if (!text || text->empty()) co_return none;
  PREDA_CO_TRY(const json::object object, object_of(*text));
  Staged found;
  PREDA_CO_TRY(found.ring, ring_of(object));
  found.from = RingEpoch{static_cast<std::uint32_t>(number_of(object, "epoch", 0))};
  found.text = *text;
  // Older builds give it the number of the next ring.
  found.version =
      static_cast<std::uint32_t>(number_of(object, "version", next(found.from).value()));
  co_return std::optional<Staged>{std::move(found)};
}

Task<Result<repair::RingPreview::Counts>> TopologyApi::count(RingRecord record) {
  PREDA_CO_TRY(ring::Ring ring, ring::Ring::make(record));
  repair::RingPreview preview{std::move(ring)};
  std::string after;
  while (preview.counts().chunks < kCountedMax) {
    PREDA_CO_TRY(const std::vector<ChunkLayout> page,
                 co_await meta_.layouts_after(after, kPage, deadline()));
    for (const ChunkLayout& layout : page) preview.add(layout);
    if (page.size() < kPage) break;
    after = chunk_key(page.back().object_id, page.back().chunk_index);
  }
  co_return preview.counts();
}

Task<Result<std::string>> TopologyApi::show_ring() {
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(deadline()));
  PREDA_CO_TRY(auto change, co_await staged());
  if (change && change->from != topology.ring.epoch) change.reset();
  co_return co_await show(topology, std::move(change));
}

Task<Result<std::string>> TopologyApi::show(meta::Topology topology, std::optional<Staged> change) {
  json::object body;
  body["current"] = ring_json(topology.ring, topology.nodes);
  body["epochs"] = epochs_json(topology);
  if (change) {
    json::object object = ring_json(change->ring, topology.nodes);
    object["version"] = change->version;
    object["sum"] = sum_of(change->ring, topology.ring.epoch);
    body["staged"] = std::move(object);
  }
  PREDA_CO_TRY(const repair::RingPreview::Counts counts,
               co_await count(change ? change->ring : topology.ring));
  body["preview"] = counts_json(counts, topology.nodes);
  co_return json::serialize(body);
}

// Changes what it names, and nothing else of the node.
Task<Result<std::string>> TopologyApi::assign(std::string body) {
  PREDA_CO_TRY(const json::object wanted, object_of(body));
  PREDA_CO_TRY(const NodeRecord node, co_await find_node(text_of(wanted, "node")));
  if (node.is_departed)
    co_return make_error(ErrorCode::NotFound, "node \"" + node.name + "\" was removed");
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(deadline()));
  PREDA_CO_TRY(const auto change, co_await staged());
  const bool adds = change && change->from == topology.ring.epoch;
  RingRecord ring = adds ? change->ring : topology.ring;
  if (is_true(wanted, "remove")) {
    PREDA_CO_TRY(ring, repair::without_node(std::move(ring), node.node));
  } else {
    const auto slot = std::ranges::find(ring.slots, node.node, &RingSlot::node);
    const RingSlot before = slot == ring.slots.end() ? RingSlot{} : *slot;
    const auto weight = static_cast<std::uint32_t>(number_of(wanted, "weight", before.weight));
    std::string zone = wanted.contains("zone") ? text_of(wanted, "zone") : before.zone;
    PREDA_CO_TRY(ring, repair::with_node(std::move(ring), node.node, weight, std::move(zone)));
  }
  Staged made;
  made.ring = std::move(ring);
  made.version = next(topology.ring.epoch).value();
  if (is_true(wanted, "dry_run")) co_return co_await show(topology, std::move(made));
  // By comparison, so that of two operators at once one is told.
  meta::SettingChange stored{meta::kStagedRing, std::nullopt, {}};
  PREDA_CO_TRY(stored.expected, co_await meta_.get_setting(meta::kStagedRing, deadline()));
  if (stored.expected.value_or("") != (change ? change->text : ""))
    co_return make_error(ErrorCode::Conflict, "another change of the ring was staged meanwhile");
  PREDA_CO_TRY(made.version, co_await next_version(topology.ring.epoch));
  json::object text = ring_json(made.ring, topology.nodes);
  text["epoch"] = topology.ring.epoch.value();
  text["version"] = made.version;
  stored.value = json::serialize(text);
  PREDA_CO_CHECK(co_await meta_.change_setting(std::move(stored), deadline()));
  co_return co_await show(topology, std::move(made));
}

// Of two who get the same one at once, only one can stage his change.
Task<Result<std::uint32_t>> TopologyApi::next_version(RingEpoch epoch) {
  PREDA_CO_TRY(const auto last, co_await meta_.get_setting(kLastVersion, deadline()));
  std::uint32_t version = epoch.value();
  std::uint32_t given = 0;
  if (last) (void)std::from_chars(last->data(), last->data() + last->size(), given);
  version = std::max(version, given) + 1;
  PREDA_CO_CHECK(co_await meta_.put_setting(kLastVersion, std::to_string(version), deadline()));
  co_return version;
}

// The staged ring is what the operator has seen.
Result<void> TopologyApi::check_seen(const Staged& change, const json::object& wanted) {
  const std::string sum = text_of(wanted, "sum");
  const std::string staged = sum_of(change.ring, change.from);
  const bool is_seen =
      sum.empty() ? number_of(wanted, "version", 0) == change.version : sum == staged;
  if (is_seen) return {};
  return make_error(
      ErrorCode::Conflict,
      fmt::format("something else is staged, as version {} with the sum {}; see `predastore ring "
                  "show`",
                  change.version, staged));
}

Task<Result<std::string>> TopologyApi::apply(std::string body) {
  PREDA_CO_TRY(const json::object wanted, object_of(body));
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(deadline()));
  PREDA_CO_TRY(auto change, co_await staged());
  const bool is_current = change && change->from == topology.ring.epoch;
  const std::string sum = text_of(wanted, "sum");
  std::uint32_t epoch = topology.ring.epoch.value();
  json::object done;
  if (!is_current && epoch > 1 && sum == sum_of(topology.ring, RingEpoch{epoch - 1})) {
    PREDA_CO_TRY(done, co_await shape_.repeat());  // the answer was lost
  } else if (!is_current) {
    co_return make_error(ErrorCode::Conflict, "there is no change of the ring to be applied");
  } else {
    PREDA_CO_CHECK(check_seen(*change, wanted));
    ShapeOrder order;
    take_consent(wanted, &order);
    order.wish.verb = repair::ShapeVerb::apply;
    order.wish.ring = std::move(change->ring);
    order.wish.staged = std::move(change->text);
    PREDA_CO_TRY(done, co_await shape_.change(std::move(order)));
    ++epoch;
  }
  done["epoch"] = epoch;
  co_return json::serialize(done);
}

Task<Result<std::string>> TopologyApi::revert() {
  PREDA_CO_CHECK(co_await meta_.put_setting(meta::kStagedRing, {}, deadline()));
  co_return co_await show_ring();
}

}  // namespace predastore::admin
