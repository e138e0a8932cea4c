#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

struct RecoverySecret {
  std::string kit{};              // The wrapped keys in Base64. Only the secret opens them.
  std::string peer_public_key{};  // Of the cluster secret, if the node has a peer list.
  std::vector<std::string> pending_nodes{};  // Whose drives do not use the current secret yet.
  bool has_ca = false;                       // Whether the secret restores the current CA.
  // Those that keep their key shares, because the secret would decrypt their key files.
  std::optional<std::vector<std::string>> nodes_with_shares{};
};
BOOST_DESCRIBE_STRUCT(RecoverySecret, (),
                      (kit, peer_public_key, pending_nodes, has_ca, nodes_with_shares))

struct ConfirmSecret {
  std::string public_key{};  // Required. Derived from the secret, which is never sent.
  std::string expected{};    // The current public key, if there is one.
  std::string ca{};          // The wrapped CA, if the server cannot read its key.
  bool force = false;        // Proceed even if only the previous secret restores some keys.
  // The file, if the secret was read from a disk of the node. The drives then stay as they are.
  std::optional<std::string> local_file{};
  // The secret came from elsewhere. Needed only after a confirmation with `local_file`.
  std::optional<bool> saved{};
  // The responding node, if it may store plaintext keys next to its configuration.
  std::optional<std::string> decrypt_node{};
};
BOOST_DESCRIBE_STRUCT(ConfirmSecret, (),
                      (public_key, expected, ca, force, local_file, saved, decrypt_node))

inline constexpr Endpoint<Empty, RecoverySecret> kGetRecoverySecret{"GET", "/v1/kms/recovery"};
inline constexpr Endpoint<ConfirmSecret, RecoverySecret> kConfirmSecret{"POST", "/v1/kms/recovery"};

}  // namespace predastore::admin::api
