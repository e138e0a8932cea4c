#pragma once

#include <string>

#include "meta/client/client.h"

namespace predastore::meta {

// Older replicas stop at a command with a version id, and ignore the id in a query. Below
// feature::kVersioning this returns an empty id for "null", and an error for any other id.
Task<Result<std::string>> version_id_to_send(Client* client, std::string version_id,
                                             Instant deadline);

}  // namespace predastore::meta
