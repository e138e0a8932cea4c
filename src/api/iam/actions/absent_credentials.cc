// Credentials that no user can have here. Ansible and OpenTofu query them before they delete a
// user.
#include "access/rules/validation.h"
#include "iam/action.h"
#include "iam/actions/handlers.h"
#include "iam/actions/responses.h"

namespace predastore::iam {

Result<void> find_login_profile(Call& call) {
  return access::not_found("login profile of",
                           call.target != nullptr ? call.target->arn : call.caller.arn);
}

Result<void> list_absent_credentials(Call& call) {
  std::string_view element = call.action.name.substr(std::string_view{"List"}.size());
  if (element == "SigningCertificates") element = "Certificates";
  return write_entities(call, element, {});
}

}  // namespace predastore::iam
