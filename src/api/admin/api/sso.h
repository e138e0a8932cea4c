#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

// A field that is present replaces the stored value. A new provider starts with the defaults.
struct SsoSettings {
  std::optional<std::string> url{};  // The issuer. Required at first, like `client_id`.
  std::optional<std::string> client_id{};
  std::optional<std::string> client_secret{};  // Empty for a public client. Never returned.
  std::optional<std::string> display_name{};   // On the sign-in button.
  std::optional<std::string> scopes{};         // Separated by spaces; empty selects them.
  std::optional<std::string> claim{};          // Lists a person's groups; `groups` by default.
  std::optional<std::uint32_t> key_days{};     // How long keys work after a sign-in; 30 by default.
};
BOOST_DESCRIBE_STRUCT(SsoSettings, (),
                      (url, client_id, client_secret, display_name, scopes, claim, key_days))

struct SsoStatus {
  std::optional<SsoSettings> settings{};  // Absent if single sign-on is off.
  bool from_minio_variables = false;
  std::string redirect_uri{};            // Of the responding node; empty if its console is off.
  JsonMap<std::string> groups{};         // The provider's group, by the name of the local one.
  std::optional<std::string> problem{};  // Why the responding node cannot use the provider.
};
BOOST_DESCRIBE_STRUCT(SsoStatus, (),
                      (settings, from_minio_variables, redirect_uri, groups, problem))

// The origin of a user that single sign-on has created.
struct Person {
  std::string provider{};  // Its URL; empty if it was deleted.
  std::string subject{};
  std::int64_t signed_in_ms = 0;  // Updated once a day.
  std::int64_t keys_end_ms = 0;   // Unless the person signs in again; 0 if they are suspended.
};
BOOST_DESCRIBE_STRUCT(Person, (), (provider, subject, signed_in_ms, keys_end_ms))

inline constexpr Endpoint<Empty, SsoStatus> kGetSso{"GET", "/v1/sso"};
inline constexpr Endpoint<SsoSettings, SsoStatus> kSetSso{"POST", "/v1/sso"};
inline constexpr Endpoint<Empty, Empty> kRemoveSso{"DELETE", "/v1/sso"};

}  // namespace predastore::admin::api
