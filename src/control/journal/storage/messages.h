#pragma once

#include <boost/describe/class.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/codec.h"
#include "base/json/codec.h"
#include "cluster/health/journal_health.h"
#include "journal/storage/metadata_report.h"
#include "rpc/rpc.h"

// A body is `json:string`, followed by the contents of a file.
namespace predastore::journal {

// The requests of `meta restore`, which belongs to no Raft group.
constexpr bool is_restore_request(rpc::MessageType type) {
  return type == rpc::MessageType::survey_drives || type == rpc::MessageType::list_fragments ||
         type == rpc::MessageType::fetch_fragment;
}

inline constexpr std::size_t kNamesPerMessageMax = 10'000;

struct Request {
  std::uint64_t drive = 0;
  std::string name{};                // of the file; a listing starts after it
  std::vector<std::string> names{};  // to remove
  // From the leader: the journal still needs the Raft log after this index.
  std::optional<std::uint64_t> retained_after{};
  std::optional<std::string> objection{};   // from the leader: see cluster::LeaderGate
  std::optional<JournalEnd> journal_end{};  // from a recovery, which requests a MetadataReport
  BufferChain file{};
  // With journal_health. The response is then empty or an error.
  std::optional<bool> flush{};                  // write all committed entries first
  std::optional<std::uint64_t> leaving_node{};  // may `drive` of this node leave? 0: all its drives
  // With journal_health: may the sender write this piece of an interrupted checkpoint? A file name.
  std::optional<std::string> next_piece{};
  // With a survey, from a recovery that lacks this master key. The journal's key is in Base64.
  std::optional<std::string> master_key_id{};
  std::optional<std::string> wrapped_key{};
};
BOOST_DESCRIBE_STRUCT(Request, (),
                      (drive, name, names, retained_after, objection, journal_end, flush,
                       leaving_node, next_piece, master_key_id, wrapped_key))

struct DriveReport {
  std::uint64_t id = 0;  // a ShortDriveId
  std::string place{};
  std::uint64_t capacity_bytes = 0;
  bool is_leaving = false;
  bool is_near_full = false;
  bool is_full = false;
  bool has_unlisted_damage = false;   // the leader should list the drive
  std::optional<std::string> pool{};  // absent: `default`
};
BOOST_DESCRIBE_STRUCT(DriveReport, (),
                      (id, place, capacity_bytes, is_leaving, is_near_full, is_full,
                       has_unlisted_damage, pool))

struct Response {
  std::vector<DriveReport> drives{};         // those that work
  std::vector<std::string> failed_drives{};  // their places
  bool has_metadata = false;  // the node has a replica, or has read the metadata since its start
  std::vector<std::string> names{};    // sorted; a full page is followed by another
  std::vector<std::string> damaged{};  // those of `names` that the scrub has reported
  std::optional<cluster::JournalHealth> health{};
  std::optional<std::uint64_t> group{};  // of the node's replica
  std::optional<std::uint64_t> applied_index{};
  std::optional<MetadataReport> metadata{};
  BufferChain file{};
  std::optional<bool> needs_flush{};           // the node is stopping, and its flush has not ended
  std::optional<bool> may_continue{};          // for `next_piece`; 0.7.0 requires it
  std::optional<std::string> unwrapped_key{};  // Base64
};
BOOST_DESCRIBE_STRUCT(Response, (),
                      (drives, failed_drives, has_metadata, names, damaged, health, group,
                       applied_index, metadata, needs_flush, may_continue, unwrapped_key))

template <class Message>
BufferChain encode_message(const Message& message) {
  BufferChain body{Buffer::take(Encoder{}.string(encode_json(message)).str())};
  body.append(message.file);
  return body;
}

template <class Message>
Result<Message> decode_message(const Buffer& body) {
  Decoder in{body};
  Message message;
  if (const std::string_view json = in.string(); !in.ok() || !decode_json(json, message))
    return make_error(ErrorCode::InvalidArgument, "invalid journal message");
  message.file = body.slice(body.size() - in.remaining());
  return message;
}

}  // namespace predastore::journal
