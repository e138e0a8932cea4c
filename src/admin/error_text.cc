#include "admin/error_text.h"

#include <string_view>

namespace predastore::admin {
namespace {

struct Rewording {
  ErrorCode code;
  std::string_view replicated;
  std::string_view displayed;
};

constexpr Rewording kRewordings[] = {
    {ErrorCode::NotFound, "bucket", "no such bucket; see `predastore bucket ls`"},
    {ErrorCode::NotFound, "job", "no such job; see `predastore job ls`"},
    {ErrorCode::NotFound, "node", "no such node; see `predastore node ls`"},
    {ErrorCode::AlreadyExists, "a node of that name",
     "a node of that name already exists; choose another name"},
    {ErrorCode::InvalidArgument, "a node without id, name or address",
     "the node's id, name or address is missing or too long"},
    {ErrorCode::InvalidArgument, "name or value of a setting",
     "the setting's name or value has an invalid length"},
    {ErrorCode::Conflict, "a node that has departed gets a new id",
     "this id belongs to a removed node; join with a new id"},
    {ErrorCode::Conflict, "the node has departed", "the node was removed from the cluster"},
    {ErrorCode::Conflict, "the ring still names the node",
     "the node is still in the ring; run `predastore node drain` first"},
    {ErrorCode::Conflict, "a slot of a node that is not registered",
     "the ring includes an unregistered node; see `predastore ring show`"},
    {ErrorCode::Conflict, "a slot of a node that drains",
     "the ring includes a draining node; run `predastore node activate` first"},
    {ErrorCode::Conflict, "the ring is at another epoch",
     "the ring was changed concurrently; check `predastore ring show` and retry"},
    {ErrorCode::Conflict, "the ring has changed meanwhile; look at it again",
     "the ring was changed concurrently; check `predastore ring show` and retry"},
    {ErrorCode::Conflict, "another change of the ring was staged meanwhile",
     "another ring change was staged concurrently; check `predastore ring show` and retry"},
    {ErrorCode::Conflict, "the state of a node has changed meanwhile; look again",
     "a node's state was changed concurrently; check `predastore node ls` and retry"},
    {ErrorCode::Conflict, "another node was removed meanwhile; look again",
     "another node was removed concurrently; check `predastore node ls` and retry"},
    {ErrorCode::Conflict, "the setting is not what was expected",
     "the setting was changed concurrently; retry the request"},
    {ErrorCode::Conflict, "a later job does the same",
     "a later job has superseded this job; see `predastore job ls`"},
    {ErrorCode::Unavailable, "the proposal came too late",
     "the request timed out and was not applied; retry it"},
};

}  // namespace

std::string operator_error_text(const Error& error) {
  for (const Rewording& row : kRewordings) {
    if (row.code == error.code && row.replicated == error.detail)
      return make_error(error.code, std::string{row.displayed}).to_string();
  }
  if (error.code == ErrorCode::AlreadyExists && error.detail.starts_with("job "))
    return error.to_string() + " is already doing this; see `predastore job ls`";
  return error.to_string();
}

}  // namespace predastore::admin
