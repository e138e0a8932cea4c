#include "cli/cluster/revoke_command.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "admin/api/certificates.h"
#include "cli/cluster/admin_call.h"
#include "cli/cluster/cluster_options.h"

namespace predastore::cli {

namespace {

struct Parsed : AskingArguments {
  std::string serial;
};

void print_revoked(const api::RevokedCertificates& list) {
  fmt::print("{:<40}  {}\n", "REVOKED", "BY");
  for (const api::RevokedCertificate& certificate : list.revoked)
    fmt::print("{:<40}  {}\n", certificate.serial, certificate.revoked_by);
}

int revoke(const Parsed& parsed) {
  const auto reply = parsed.serial.empty()
                         ? call_cluster(parsed.cluster, api::kListRevoked)
                         : call_cluster(parsed.cluster, api::kRevoke, {parsed.serial});
  return reply.print(parsed.cluster, print_revoked);
}

}  // namespace

void add_revoke_command(CLI::App& cert, std::function<int()>* command) {
  auto parsed = make_arguments<Parsed>(command);
  add_asking_command(cert, parsed, "revoke",
                     "Revoke a certificate on all nodes, or list revoked certificates", revoke)
      ->add_option("SERIAL", parsed->serial,
                   "Serial number from `cert show`; omit it to list revoked certificates");
}

}  // namespace predastore::cli
