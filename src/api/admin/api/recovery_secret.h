#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

struct RecoverySecret {
  std::string kit{};              // The wrapped keys in Base64. Only the secret opens them.
  std::string peer_public_key{};  // Of the cluster secret, if the node has a peer list.
  std::vector<std::string> pending_nodes{};  // Whose drives do not use the current secret yet.
  bool has_ca = false;                       // Whether the secret restores the current CA.
};
BOOST_DESCRIBE_STRUCT(RecoverySecret, (), (kit, peer_public_key, pending_nodes, has_ca))

struct ConfirmSecret {
  std::string public_key{};  // Required. Derived from the secret, which is never sent.
  std::string expected{};    // The current public key, if there is one.
  std::string ca{};          // The wrapped CA, if the server cannot read its key.
  bool force = false;        // Proceed even if only the previous secret restores some keys.
};
BOOST_DESCRIBE_STRUCT(ConfirmSecret, (), (public_key, expected, ca, force))

inline constexpr Endpoint<Empty, RecoverySecret> kGetRecoverySecret{"GET", "/v1/kms/recovery"};
inline constexpr Endpoint<ConfirmSecret, RecoverySecret> kConfirmSecret{"POST", "/v1/kms/recovery"};

}  // namespace predastore::admin::api
