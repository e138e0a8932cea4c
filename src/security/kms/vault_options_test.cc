#include "kms/vault_options.h"

#include <gtest/gtest.h>

namespace predastore::kms {
namespace {

TEST(VaultOptions, an_address_is_an_origin) {
  const auto endpoint = parse_vault_address("https://vault.example.org:8200/");
  ASSERT_TRUE(endpoint.has_value());
  EXPECT_EQ(endpoint->server.to_string(), "vault.example.org:8200");
  EXPECT_TRUE(endpoint->is_https);
  for (const char* address : {"", "vault:8200", "https://", "https://vault/v1", "https://a@vault",
                              "https://vault:0", "https://va ult"})
    EXPECT_FALSE(parse_vault_address(address).has_value()) << address;
}

TEST(VaultOptions, plain_http_is_limited_to_loopback) {
  for (const char* address : {"http://localhost:8200", "http://127.0.0.1", "http://[::1]:8200"})
    EXPECT_TRUE(parse_vault_address(address).has_value()) << address;
  for (const char* address : {"http://vault:8200", "http://127.example.org"})
    EXPECT_FALSE(parse_vault_address(address).has_value()) << address;
}

TEST(VaultOptions, names_cannot_change_the_path_of_a_request) {
  EXPECT_TRUE(is_vault_path("team/transit"));
  EXPECT_FALSE(is_vault_name("team/transit"));
  for (const char* path : {"", "/transit", "transit/", "a//b", "a/../b", "a?b", "a%2fb", "a\r\nb"})
    EXPECT_FALSE(is_vault_path(path)) << path;
}

}  // namespace
}  // namespace predastore::kms
