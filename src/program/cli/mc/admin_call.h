#pragma once

#include <string>

#include "cli/mc/session.h"

namespace predastore::cli::mc {

struct AdminCall {
  const char* method;
  std::string route;
  const char* subject = nullptr;  // the query parameter for the argument after the alias
  s3client::Fields query{};
  std::string body{};
  bool is_secret = false;  // the body is sent encrypted

  void set_secret(const json::object& fields) {
    body = json::serialize(fields);
    is_secret = true;
  }
};

// The first argument starts with the alias. Returns the decrypted response; a list is in "items".
Result<json::object> call_admin(Session& session, AdminCall call);

}  // namespace predastore::cli::mc
