#include "meta/state/sessions.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/reason.h"
#include "meta/state/keys.h"

namespace predastore::meta {
namespace {

// A proposer may have so many numbers open above what it acknowledged.
constexpr std::uint64_t kOpenNumbersMax = 65536;

}  // namespace

// Ids are counted, never chosen: a session that expired cannot come back to life by a late repeat.
Result<pb::Answer> Sessions::open() {
  if (system_.session_count() >= system_.limits().sessions_max())
    return make_error(ErrorCode::Unavailable, "too many sessions");
  const std::uint64_t id = system_.next_session_id();
  system_.set_next_session_id(id + 1);
  system_.set_session_count(system_.session_count() + 1);
  pb::Session session;
  session.set_last_epoch(system_.write_epoch());
  state_.view().put(kSessions, keys::session(id), encode_record(std::move(session)));
  pb::Answer answer;
  answer.set_session(id);
  return answer;
}

// Executes each number at most once. A repeated proposal gets the answer that was kept. When that
// answer is gone, the proposer gets an error and must not propose the command again.
pb::Answer Sessions::answer(pb::Proposal& proposal, const Execute& execute) {
  pb::Answer answer;
  StateView& view = state_.view();
  const std::string key = keys::session(proposal.session());
  auto session = view.get_record<pb::Session>(kSessions, key);
  if (!session) {
    set_error(answer, make_error(ErrorCode::Internal, "the session is unknown or has expired"));
    answer.set_session_lost(true);
    return answer;
  }
  const std::uint64_t number = proposal.number();
  const std::uint64_t before = session->acknowledged();
  if (number <= before || proposal.acknowledged() >= number || number - before > kOpenNumbersMax) {
    set_error(answer, make_error(ErrorCode::Internal, "a proposal out of its session's window"));
    return answer;
  }
  const std::string answer_key = keys::session_answer(proposal.session(), number);
  if (const auto kept = view.get(kSessions, answer_key)) {
    if (!answer.ParseFromString(*kept))
      view.fail(make_error(ErrorCode::Corruption, "a kept answer cannot be read"));
    return answer;
  }
  // The log's time never goes back and the limits of one number's tries only rise, so no earlier
  // try that is still on its way can be executed either.
  if (proposal.apply_until_ms() != 0 && proposal.apply_until_ms() < system_.log_time_ms()) {
    set_error(answer, make_error(Reason::proposal_expired));
    answer.set_is_late(true);
    return answer;
  }
  answer = execute(*proposal.mutable_command());
  const std::uint64_t acknowledged = std::max(before, proposal.acknowledged());
  for (std::uint64_t done = before + 1; done <= acknowledged; ++done)
    view.erase(kSessions, keys::session_answer(proposal.session(), done));
  session->set_acknowledged(acknowledged);
  session->set_last_epoch(system_.write_epoch());
  view.put(kSessions, key, encode_record(*std::move(session)));
  view.put(kSessions, answer_key, answer.SerializeAsString());
  return answer;
}

void Sessions::expire() {
  StateView& view = state_.view();
  std::vector<std::string> expired;
  std::uint64_t count = 0;
  {
    Cursor cursor{view, kSessions, kEndOfFamily};
    cursor.seek({});
    while (cursor.valid()) {
      const std::string prefix{cursor.key()};
      const auto session = view.decode<pb::Session>(cursor.value());
      if (!session) return;
      const bool is_expired =
          system_.write_epoch() - session->last_epoch() > system_.limits().session_epochs();
      if (!is_expired) {
        cursor.seek(keys::after_prefix(prefix));
        continue;
      }
      ++count;
      for (; cursor.valid_within(prefix); cursor.next()) expired.emplace_back(cursor.key());
    }
  }
  for (std::string& key : expired) view.erase(kSessions, std::move(key));
  system_.set_session_count(system_.session_count() - count);
}

}  // namespace predastore::meta
