#pragma once

#include "admin/route.h"

namespace predastore::admin {

// Runs `handling`. If that makes a setting differ from the node's apply file, the response gets
// api::kWarningHeader. The console compares by itself, because it also uses the S3 and IAM APIs.
Task<Result<Response>> warn_about_declared_settings(const Route& route, const Call& call,
                                                    Task<Result<Response>> handling);

std::span<const Route> apply_file_routes();

}  // namespace predastore::admin
