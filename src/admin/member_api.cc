#include "admin/member_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <charconv>
#include <optional>

#include "meta/settings.h"

namespace predastore::admin {

namespace json = boost::json;

namespace {

constexpr Duration kTimeout = 20s;

std::string hex_of(std::uint64_t number) { return fmt::format("{:016x}", number); }

std::optional<cluster::MemberVerb> verb_of(const std::string& text) {
  if (text == "add") return cluster::MemberVerb::add;
  if (text == "promote") return cluster::MemberVerb::promote;
  if (text == "demote") return cluster::MemberVerb::demote;
  if (text == "remove") return cluster::MemberVerb::remove;
  if (text == "transfer") return cluster::MemberVerb::transfer;
  return std::nullopt;
}

}  // namespace

Instant MemberApi::deadline() const { return env_.clock.now() + kTimeout; }

Task<Result<std::string>> MemberApi::answer(GrowthRequest request) {
  if (request.name.empty()) {
    if (request.method == "GET") co_return co_await list();
    co_return make_error(ErrorCode::InvalidArgument, "only GET is understood here");
  }
  const auto verb = verb_of(request.action);
  if (request.method != "POST" || !verb) co_return nothing_there();
  co_return co_await change(*verb, std::move(request.name));
}

Task<Result<std::string>> MemberApi::list() {
  PREDA_CO_TRY(const cluster::GroupReport group, co_await membership_.group(deadline()));
  const auto topology = co_await meta_.topology(deadline());
  json::array list;
  for (const cluster::MemberReport& each : group.members) {
    json::object object;
    object["node"] = hex_of(each.node.value());
    object["name"] = hex_of(each.node.value());
    if (topology) {
      const auto node = std::ranges::find(topology->nodes, each.node, &NodeRecord::node);
      if (node != topology->nodes.end()) object["name"] = node->name;
    }
    object["replica"] = hex_of(each.replica);
    object["votes"] = each.is_voter;
    object["leads"] = each.is_leader;
    object["heard"] = each.is_heard;
    object["needs_snapshot"] = each.needs_snapshot;
    object["stored_index"] = each.stored_index;
    list.push_back(std::move(object));
  }
  json::object body;
  body["group"] = hex_of(group.group);
  body["last_index"] = group.last_index;
  body["members"] = std::move(list);
  co_return json::serialize(body);
}

// A node that is gone for good may be known by its id only.
Task<Result<std::string>> MemberApi::change(cluster::MemberVerb verb, std::string name) {
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(deadline()));
  const auto node = std::ranges::find_if(topology.nodes, [&](const NodeRecord& each) {
    return each.name == name || hex_of(each.node.value()) == name;
  });
  if (node == topology.nodes.end())
    co_return make_error(ErrorCode::NotFound, "there is no node \"" + name + "\"");
  const NodeId id = node->node;
  if (node->is_departed && verb != cluster::MemberVerb::remove)
    co_return make_error(ErrorCode::Conflict, "the node has departed");
  PREDA_CO_CHECK(co_await change_votes(verb, id));
  co_return co_await list();
}

// How many replicas vote after an operator's change is how many are to vote from then on. That is
// said first, or the leader could undo the change at once.
Task<Result<void>> MemberApi::change_votes(cluster::MemberVerb verb, NodeId node) {
  PREDA_CO_TRY(const cluster::GroupReport group, co_await membership_.group(deadline()));
  const auto voters = std::ranges::count_if(group.members, &cluster::MemberReport::is_voter);
  const bool votes = std::ranges::any_of(group.members, [node](const cluster::MemberReport& each) {
    return each.node == node && each.is_voter;
  });
  const bool gives = verb == cluster::MemberVerb::promote && !votes;
  const bool takes =
      (verb == cluster::MemberVerb::demote || verb == cluster::MemberVerb::remove) && votes;
  if (!gives && !takes) co_return co_await membership_.change(verb, node, deadline());
  PREDA_CO_TRY(const auto before,
               co_await meta_.get_setting(meta::settings::kVoterCount.key(), deadline()));
  // Fewer may vote now than are to, when nodes are away.
  std::ptrdiff_t wanted = 0;
  if (gives && before)
    (void)std::from_chars(before->data(), before->data() + before->size(), wanted);
  wanted = gives ? std::max(wanted, voters + 1) : std::max<std::ptrdiff_t>(voters - 1, 1);
  std::string count = std::to_string(wanted);
  PREDA_CO_CHECK(co_await meta_.put_setting(meta::settings::kVoterCount.key(), count, deadline()));
  auto changed = co_await membership_.change(verb, node, deadline());
  if (!changed && changed.error().code != ErrorCode::TimedOut) {
    meta::SettingChange back;
    back.name = meta::settings::kVoterCount.key();
    back.expected = std::move(count);
    back.value = before;
    (void)co_await meta_.change_setting(std::move(back), deadline());
  }
  co_return changed;
}

}  // namespace predastore::admin
