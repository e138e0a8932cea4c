#include "base/reason.h"

#include <gtest/gtest.h>

namespace predastore {
namespace {

TEST(OperatorErrorText, rewords_a_replicated_rejection_and_keeps_its_code) {
  EXPECT_EQ(operator_error_text(make_error(ErrorCode::NotFound, "job")),
            "NotFound: no such job; see `predastore job ls`");
}

TEST(OperatorErrorText, leaves_other_codes_and_details_unchanged) {
  EXPECT_EQ(operator_error_text(make_error(ErrorCode::AlreadyExists, "bucket")),
            "AlreadyExists: bucket");
  EXPECT_EQ(operator_error_text(make_error(ErrorCode::NotFound, "node n1")), "NotFound: node n1");
}

TEST(Reasons, every_reason_survives_transmission_as_code_and_text) {
  for (int i = 1; i <= static_cast<int>(Reason::job_exists); ++i) {
    const Error sent = make_error(static_cast<Reason>(i));
    EXPECT_EQ(reason_of(make_error(sent.code, sent.detail)), static_cast<Reason>(i)) << sent.detail;
  }
}

// Replicas hash these texts, and nodes of older releases compare them.
TEST(Reasons, released_texts_do_not_change) {
  const std::vector<std::pair<Reason, std::string>> released{
      {Reason::no_bucket, "NotFound: bucket"},
      {Reason::no_key, "NotFound: key"},
      {Reason::no_version, "NotFound: version"},
      {Reason::no_upload, "NotFound: upload"},
      {Reason::no_part, "NotFound: part"},
      {Reason::delete_marker, "NotFound: delete marker "},
      {Reason::part_order, "InvalidArgument: part order"},
      {Reason::part_too_small, "InvalidArgument: part too small"},
      {Reason::client_token_reused, "InvalidArgument: client token"},
      {Reason::malformed_version_id, "InvalidArgument: version id"},
      {Reason::no_object_lock, "InvalidArgument: no object lock"},
      {Reason::protected_by_lock, "Unauthorized: object lock"},
      {Reason::bucket_state, "Conflict: bucket state"},
      {Reason::bucket_importing, "Conflict: the bucket is being imported"},
      {Reason::quota_exceeded, "NoSpace: quota"},
      {Reason::if_match, "Conflict: If-Match"},
      {Reason::if_none_match, "Conflict: If-None-Match"},
      {Reason::if_modified_since, "Conflict: If-Modified-Since"},
      {Reason::if_unmodified_since, "Conflict: If-Unmodified-Since"},
      {Reason::below_write_quorum, "InvalidArgument: fewer durable shards than the write quorum"},
      {Reason::encryption_required, "Conflict: encryption required"},
      {Reason::overloaded, "Unavailable: overloaded: "},
      {Reason::tcp_failure, "Unavailable: TCP: "},
      {Reason::proposal_expired, "Unavailable: the proposal came too late"},
      {Reason::malformed_policy, "InvalidArgument: malformed policy: "},
      {Reason::policy_syntax, "InvalidArgument: line "},
      {Reason::import_fenced, "Conflict: the import has ended or restarted"},
      {Reason::import_over_quota, "Unavailable: the quota of the bucket is exceeded"},
      {Reason::import_cluster_full, "Unavailable: the cluster has no free space"},
      {Reason::source_failed, "Unavailable: source: "},
      {Reason::no_job, "NotFound: job"},
      {Reason::no_node, "NotFound: node"},
      {Reason::node_name_taken, "AlreadyExists: a node of that name"},
      {Reason::node_incomplete, "InvalidArgument: a node without id, name or address"},
      {Reason::setting_length, "InvalidArgument: name or value of a setting"},
      {Reason::node_id_retired, "Conflict: a node that has departed gets a new id"},
      {Reason::node_removed, "Conflict: the node has departed"},
      {Reason::node_in_ring, "Conflict: the ring still names the node"},
      {Reason::ring_node_unknown, "Conflict: a slot of a node that is not registered"},
      {Reason::ring_node_draining, "Conflict: a slot of a node that drains"},
      {Reason::ring_epoch_changed, "Conflict: the ring is at another epoch"},
      {Reason::ring_changed, "Conflict: the ring has changed meanwhile; look at it again"},
      {Reason::staged_ring_changed, "Conflict: another change of the ring was staged meanwhile"},
      {Reason::node_state_changed,
       "Conflict: the state of a node has changed meanwhile; look again"},
      {Reason::node_set_changed, "Conflict: another node was removed meanwhile; look again"},
      {Reason::setting_changed, "Conflict: the setting is not what was expected"},
      {Reason::job_superseded, "Conflict: a later job does the same"},
      {Reason::job_exists, "AlreadyExists: job "},
  };
  for (const auto& [reason, text] : released) EXPECT_EQ(make_error(reason).to_string(), text);
}

TEST(Reasons, a_similar_or_nested_text_is_no_reason) {
  EXPECT_EQ(reason_of(make_error(ErrorCode::NotFound, "bucket b")), Reason::none);
  EXPECT_EQ(reason_of(make_error(ErrorCode::AlreadyExists, "bucket")), Reason::none);
  EXPECT_EQ(reason_of(make_error(ErrorCode::Unavailable, "n2: overloaded: x")), Reason::none);
}

TEST(Reasons, an_argument_stays_text) {
  const Error error = make_error(Reason::job_exists, "{} 7");
  EXPECT_EQ(argument_of(error), "{} 7");
  EXPECT_EQ(operator_error_text(error),
            "AlreadyExists: job {} 7 is already doing this; see `predastore job ls`");
}

}  // namespace
}  // namespace predastore
