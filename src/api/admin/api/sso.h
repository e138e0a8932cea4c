#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

// A field that is present replaces the stored value. A new URL keeps the client secret only for the
// same people.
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

struct SetSso : SsoSettings {
  // Whether a new issuer has the same people, with the same `sub`. Required once some have users.
  std::optional<bool> same_people{};
  std::optional<std::string> people_of{};  // Binds the users of this former provider by `sub`.
};
BOOST_DESCRIBE_STRUCT(SetSso, (SsoSettings), (same_people, people_of))

struct SsoPeople {
  std::string provider{};  // Its issuer, or its id if it was deleted.
  std::uint64_t users = 0;
};
BOOST_DESCRIBE_STRUCT(SsoPeople, (), (provider, users))

struct SsoStatus {
  std::optional<SsoSettings> settings{};  // Absent if single sign-on is off.
  bool from_minio_variables = false;
  std::string redirect_uri{};            // Of the responding node; empty if its console is off.
  JsonMap<std::string> groups{};         // The provider's group, by the name of the local one.
  std::optional<std::string> problem{};  // Why the responding node cannot use the provider.
  std::optional<bool> has_client_secret{};
  std::optional<SsoPeople> people{};       // Those whom a change of the issuer concerns.
  std::vector<SsoPeople> former_people{};  // They cannot sign in, and their keys are suspended.
  // With MinIO's variables: a claim with one of these missing policies rejects the sign-in.
  std::vector<std::string> skipped_policies{};
  std::optional<bool> rejects_unknown_values{};   // Any value without a policy or group does.
  std::optional<std::uint64_t> kept_users{};      // This request bound them to the provider.
  std::optional<std::uint64_t> released_users{};  // This request left them with a former one.
};
BOOST_DESCRIBE_STRUCT(SsoStatus, (),
                      (settings, from_minio_variables, redirect_uri, groups, problem,
                       has_client_secret, people, former_people, skipped_policies,
                       rejects_unknown_values, kept_users, released_users))

// The origin of a user that single sign-on has created.
struct Person {
  std::string provider{};  // Its URL; empty if it was deleted.
  std::string subject{};
  std::int64_t signed_in_ms = 0;  // Updated once a day.
  std::int64_t keys_end_ms = 0;   // Unless the person signs in again; 0 if they are suspended.
  std::optional<bool> has_former_provider{};  // People no longer sign in through `provider`.
};
BOOST_DESCRIBE_STRUCT(Person, (),
                      (provider, subject, signed_in_ms, keys_end_ms, has_former_provider))

inline constexpr Endpoint<Empty, SsoStatus> kGetSso{"GET", "/v1/sso"};
inline constexpr Endpoint<SetSso, SsoStatus> kSetSso{"POST", "/v1/sso"};
inline constexpr Endpoint<Empty, Empty> kRemoveSso{"DELETE", "/v1/sso"};

}  // namespace predastore::admin::api
