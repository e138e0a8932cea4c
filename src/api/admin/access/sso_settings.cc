#include "admin/access/sso_settings.h"

#include <algorithm>
#include <string>
#include <utility>

namespace predastore::admin {

Result<void> put_sso(access::Transaction& transaction, const api::SsoSettings& settings) {
  PREDA_CHECK(change_sso(transaction, {settings}));
  return {};
}

Result<access::PeopleChange> change_sso(access::Transaction& transaction,
                                        const api::SetSso& request) {
  const api::SsoSettings& settings = request;
  const access::Record* current = access::find_sign_on(transaction.state());
  const access::Entity& provider =
      current != nullptr ? current->entity() : access::Entity::default_instance();
  const std::string url = settings.url.value_or(provider.url());
  if (url.empty())
    return make_error(ErrorCode::InvalidArgument,
                      "single sign-on needs the provider's URL and a client id");
  access::pb::SignOn next = current != nullptr ? provider.sign_on() : access::default_sign_on();
  // Another provider must not receive the stored secret.
  if (url != provider.url() && url != access::issuer_of(provider) && request.same_people != true)
    next.clear_secret();
  if (settings.url && access::is_from_minio(next)) {
    next.clear_minio_config_url();
    next.clear_minio_issuer();
    next.clear_role_policies();
    next.set_claim(access::default_sign_on().claim());
  }
  if (settings.client_id) next.set_client_id(*settings.client_id);
  if (settings.client_secret) next.set_secret(*settings.client_secret);
  if (settings.display_name) next.set_display_name(*settings.display_name);
  if (settings.scopes) next.set_scopes(*settings.scopes);
  std::ranges::replace(*next.mutable_scopes(), ',', ' ');  // MinIO's separator
  if (settings.claim) next.set_claim(*settings.claim);
  if (settings.key_days) next.set_key_days(*settings.key_days);
  PREDA_TRY(access::PeopleChange change,
            access::set_sign_on(transaction, url, std::move(next), request.same_people));
  if (!request.people_of) return change;
  PREDA_TRY(const auto adopted, access::adopt_people(transaction, *request.people_of));
  change.kept += adopted.kept;
  change.released += adopted.released;
  return change;
}

std::optional<api::SsoSettings> get_sso(const access::AccessState& state) {
  const access::Record* provider = access::find_sign_on(state);
  if (provider == nullptr) return std::nullopt;
  const access::pb::SignOn& stored = provider->entity().sign_on();
  return api::SsoSettings{.url = provider->entity().url(),
                          .client_id = stored.client_id(),
                          .display_name = stored.display_name(),
                          .scopes = stored.scopes(),
                          .claim = stored.claim(),
                          .key_days = stored.key_days()};
}

std::optional<api::Person> describe_person(const access::AccessState& state,
                                           const access::Entity& user) {
  if (!user.has_person()) return std::nullopt;
  const access::Record* provider = state.find_by_id(user.person().provider());
  api::Person person{.provider = provider != nullptr ? provider->entity().url() : std::string{},
                     .subject = user.person().subject(),
                     .signed_in_ms = user.person().verified_ms(),
                     .keys_end_ms = access::access_end_ms(state, user.person())};
  if (provider == nullptr || provider != access::find_sign_on(state))
    person.has_former_provider = true;
  return person;
}

}  // namespace predastore::admin
