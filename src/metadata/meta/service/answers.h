#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "env/work_note.h"
#include "meta/state/records.h"

// What the answers to queries have in common.
namespace predastore::meta {

template <class Message, class Record = typename decltype(from_message(Message{}))::value_type>
Result<std::vector<Record>> records_of(const google::protobuf::RepeatedPtrField<Message>& list) {
  std::vector<Record> records;
  records.reserve(static_cast<std::size_t>(list.size()));
  for (const Message& message : list) {
    PREDA_TRY(Record record, from_message(message));
    records.push_back(std::move(record));
  }
  return records;
}

template <class Message, class Record = typename decltype(from_message(Message{}))::value_type>
Task<Result<Record>> decoded(Task<Result<Message>> response) {
  PREDA_CO_TRY(const Message message, co_await std::move(response));
  co_return from_message(message);
}

inline std::vector<std::string> strings_of(
    const google::protobuf::RepeatedPtrField<std::string>& list) {
  return {list.begin(), list.end()};
}

inline Result<void> parse_answer(std::string_view bytes, pb::QueryAnswer& answer) {
  note_work("metadata query response");
  if (!answer.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return make_error(ErrorCode::Corruption, "malformed metadata response");
  return {};
}

// Worth another try, perhaps elsewhere. A read changes nothing, so any may be repeated.
inline bool is_passing(ErrorCode code) {
  return code == ErrorCode::NotLeader || code == ErrorCode::Unavailable ||
         code == ErrorCode::TimedOut || code == ErrorCode::Cancelled;
}

inline Error broken_answer() {
  return make_error(ErrorCode::Internal, "incomplete metadata response");
}

}  // namespace predastore::meta
