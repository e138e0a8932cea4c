#pragma once

#include <set>
#include <string>

#include "meta/settings_service.h"
#include "model/ids.h"

namespace predastore::cluster {

// The certificates and keys of nodes that are to join, sealed: only who has the node's token can
// open them. Each is a setting, node.identity.<id>, "SERIAL SEALED": the serial number of the
// certificate in the token, and base64. Used on one loop.
class WaitingIdentities {
 public:
  explicit WaitingIdentities(meta::SettingsService& meta) : meta_(meta) {}

  // InvalidArgument: it is none. Conflict: there is one for the node.
  Task<Result<void>> put(NodeId node, std::string serial, std::string sealed, Instant deadline);
  // Empty when there is none.
  Task<Result<std::string>> find(NodeId node, Instant deadline);
  // The node has it: it is forgotten, and the certificate of the token is revoked. Can be repeated.
  Task<Result<void>> hand_over(NodeId node, Instant deadline);
  // Serial numbers of the certificates in tokens whose join has not completed.
  Task<Result<std::set<std::string>>> token_serials(Instant deadline);

 private:
  meta::SettingsService& meta_;
};

}  // namespace predastore::cluster
