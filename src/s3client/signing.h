#pragma once

#include <map>
#include <string>
#include <string_view>

namespace predastore::s3client {

using Headers = std::map<std::string, std::string>;  // names in lower case
using Query = std::map<std::string, std::string>;    // not encoded

struct Credentials {
  std::string access_key_id;
  std::string secret_access_key;
};

struct SigningInput {
  std::string method;
  std::string path;   // as encode_path() returns it
  std::string query;  // as encode_query() returns it
  std::string region;
  Headers headers;  // all are signed; host, x-amz-content-sha256 and x-amz-date are required
};

// The Authorization header of Signature Version 4.
std::string sign_v4(const SigningInput& input, const Credentials& credentials);

std::string encode_path(std::string_view path);
std::string encode_query(const Query& query);

}  // namespace predastore::s3client
