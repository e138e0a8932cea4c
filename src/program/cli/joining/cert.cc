#include <fmt/format.h>

#include <functional>

#include "admin/api/certificates.h"
#include "base/parse.h"
#include "base/shell_word.h"
#include "base/text.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_command.h"
#include "cli/joining/ca_rotation.h"
#include "cli/joining/node_add.h"
#include "cli/json_output.h"
#include "cli/recovery/adopt_command.h"
#include "cli/table.h"
#include "crypto/certificates.h"
#include "crypto/key_files.h"
#include "env/config_files.h"
#include "env/system_random.h"
#include "procedures/keys/ca_files.h"
#include "procedures/keys/stored_keys.h"
#include "procedures/node_files.h"

namespace predastore::cli {

namespace {

struct CertOptions {
  std::string directory = ".";
  std::string cluster_id;  // hex; empty: a new one
  std::string node_id;     // hex; empty: a new one
  std::vector<std::string> hosts;
  std::string out;   // files out.pem and out.key
  std::string name;  // of an operator or a monitor
  std::string file;
  std::vector<std::string> files;  // of renew
  int lifetime_days = 365;         // of renew
  bool is_json = false;            // of show
};

Result<ClusterId> cluster_id_of(const std::string& text) {
  ClusterId id;
  if (text.empty()) {
    SystemRandom random;
    random.fill(id.bytes);
    return id;
  }
  const auto raw = from_hex(text);
  if (!raw || raw->size() != sizeof(ClusterId))
    return make_error(ErrorCode::InvalidArgument, "--cluster-id must be 32 hexadecimal digits");
  return ClusterId::from(as_bytes(*raw));
}

Result<NodeId> node_id_of(const std::string& text) {
  if (text.empty()) return procedures::random_node_id();
  const std::uint64_t value = parse_integer<std::uint64_t>(text, 16).value_or(0);
  if (text.size() != 16 || value == 0)
    return make_error(ErrorCode::InvalidArgument,
                      "--node-id must be 16 hexadecimal digits, not all zero");
  return NodeId{value};
}

int exit_code_of(const Error& error) {
  if (error.code == ErrorCode::InvalidArgument) return kExitUsage;
  return error.code == ErrorCode::NotFound ? kExitNotFound : kExitFailed;
}

// A directory without ca.pem is probably the wrong one, so the error must not advise a restore.
Result<crypto::CertificateAuthority> load_cert_authority(const std::string& directory) {
  if (host_files().exists(directory + "/ca.pem")) return load_issuing_authority(directory);
  return procedures::load_authority(directory);
}

Result<void> init(const CertOptions& options) {
  PREDA_TRY(const ClusterId id, cluster_id_of(options.cluster_id));
  PREDA_TRY(const auto authority,
            crypto::CertificateAuthority::create(id, crypto::ClusterSetup::manual));
  PREDA_CHECK(procedures::create_authority_files(host_files(), options.directory, authority));
  fmt::print(
      "cluster id   {0}\n"
      "CA           {1}/ca.pem (copy it to every node)\n"
      "CA key       {1}/ca.key (secret; keep it off the nodes)\n"
      "operator     {1}/operator.pem and operator.key (full admin access)\n",
      to_hex(id.span()), options.directory);
  // An id is given for a rotation, but also for the first CA of a prepared configuration.
  if (!options.cluster_id.empty())
    fmt::print(
        "to replace the CA of an existing cluster:\n"
        "next, on every machine: predastore cert rotate trust --ca {}\n"
        "for a new cluster:\n",
        shell_word(options.directory));
  fmt::print(
      "note: node certificates can administer the cluster too, unless operator.pem is next to\n"
      "      ca.pem on every node at the first start. To restrict administration later, run\n"
      "      `predastore cluster set --admin operators` as an operator.\n"
      "next: predastore cert issue --ca {} --host HOST --out n1\n",
      shell_word(options.directory));
  return {};
}

Result<void> issue(const CertOptions& options) {
  PREDA_TRY(const auto authority, load_cert_authority(options.directory));
  PREDA_TRY(const NodeId id, node_id_of(options.node_id));
  PREDA_TRY(const crypto::CertificatePair pair, authority.issue(id, options.hosts));
  PREDA_CHECK(procedures::create_pair_files(host_files(), options.out, pair));
  fmt::print(
      "node id      {:016x} (node.id of its configuration)\ncertificate  {}.pem\nkey          "
      "{}.key (secret: copy it only to its node)\n",
      id.value(), options.out, options.out);
  return {};
}

Result<void> issue_for(crypto::Role role, const CertOptions& options) {
  PREDA_TRY(const auto authority, load_cert_authority(options.directory));
  PREDA_TRY(const crypto::CertificatePair pair, authority.issue(role, options.name));
  const std::string out = options.out.empty() ? options.name : options.out;
  PREDA_CHECK(procedures::create_pair_files(host_files(), out, pair));
  fmt::print("certificate  {0}.pem\nkey          {0}.key (secret: give it only to {1})\n", out,
             options.name);
  if (role == crypto::Role::operating)
    fmt::print("next: PREDASTORE_OPERATOR={}.pem predastore key ls\n", shell_word(out));
  return {};
}

Result<void> show(const CertOptions& options) {
  PREDA_TRY(const std::string pem, node::load_text(options.file));
  const auto holder = crypto::holder_of(pem);
  if (!holder || holder->role == crypto::Role::none) {
    return make_error(ErrorCode::Internal,
                      options.file + " is not a node, operator or monitor certificate");
  }
  const std::string uri = holder->role == crypto::Role::node
                              ? crypto::node_uri(holder->node)
                              : crypto::holder_uri(holder->role, holder->name);
  if (options.is_json) {
    print_json_result({{"holder", holder->to_text()},
                       {"uri", uri},
                       {"serial", holder->serial},
                       {"expires_ms", holder->ends_ms}});
    return {};
  }
  fmt::print("{}: {} ({})\nserial  {}\nexpires {} UTC\n", options.file, holder->to_text(), uri,
             holder->serial, time_text(holder->ends_ms));
  return {};
}

Result<void> renew(const CertOptions& options) {
  PREDA_TRY(const auto authority, load_cert_authority(options.directory));
  for (const std::string& file : options.files) {
    PREDA_TRY(const std::string pem, node::load_text(file));
    const auto renewed = authority.renew(pem, options.lifetime_days);
    if (!renewed) return make_error(renewed.error().code, file + ": " + renewed.error().detail);
    PREDA_CHECK(host_files().replace(file, *renewed, kPublicFile));
    PREDA_TRY(const crypto::Holder holder, crypto::holder_of(*renewed));
    fmt::print("{}: {}, valid until {} UTC\n", file, holder.to_text(), time_text(holder.ends_ms));
    if (holder.role != crypto::Role::none)
      fmt::print(
          "  Revocations were not checked: one by name still applies, but one by serial "
          "number does not.\n");
  }
  return {};
}

Result<void> print_decrypted(const CertOptions& options) {
  PREDA_TRY(const std::string text, crypto::load_key_file(options.file));
  fmt::print("{}", text);
  return {};
}

void print_revoked(const api::RevokedCertificates& list) {
  Table table{"REVOKED", "BY"};
  for (const api::RevokedCertificate& each : list.revoked) table.add(each.serial, each.revoked_by);
  table.print();
}

int revoke_certificate(const ClusterChoice& cluster, const std::string& serial) {
  const auto reply = serial.empty() ? call_cluster(cluster, api::kListRevoked)
                                    : call_cluster(cluster, api::kRevoke, {serial});
  if (reply.exit_code == kExitOk && !serial.empty() &&
      (serial.size() <= crypto::kSerialFamilyDigits || !from_hex(serial)))
    fmt::print(stderr,
               "note: all operator and monitor certificates named \"{}\" are rejected, including "
               "future ones. Check the spelling: the cluster has no list of names. For a node, "
               "use its serial number\n",
               serial);
  return reply.print(cluster, print_revoked);
}

Command add_file_command(Command& cert, const CertOptions& options, const char* name,
                         const char* help, auto run) {
  Command command = cert.command(name, help);
  command.runs([run, &options] {
    const Result<void> done = run(options);
    return done ? kExitOk : fail(exit_code_of(done.error()), done.error().detail);
  });
  return command;
}

void add_issuing_commands(Command& cert, CertOptions& options) {
  const auto add_ca_option = [&](Command& command) {
    command.option("--ca,--dir", options.directory, "Read ca.pem and ca.key from this directory")
        .shows_default();
  };
  Command node =
      add_file_command(cert, options, "issue", "Issue a node certificate and key", issue);
  add_ca_option(node);
  node.option("--node-id", options.node_id,
              "Set the node id: 16 hexadecimal digits (default: random)");
  node.option("--host", options.hosts, "Include this host name or IP address; can be repeated")
      .required();
  node.option("--out", options.out, "Write OUT.pem and OUT.key").required();

  const auto add_person = [&](const char* name, const char* help, crypto::Role role) {
    Command person = add_file_command(cert, options, name, help, std::bind_front(issue_for, role));
    person.option("NAME", options.name, "Name of the holder: letters, digits and . _ @ -")
        .required();
    add_ca_option(person);
    person.option("--out", options.out, "Write OUT.pem and OUT.key (default: NAME)");
  };
  add_person("operator", "Issue a certificate with full admin access", crypto::Role::operating);
  add_person("monitor", "Issue a certificate that can read status, metrics and health",
             crypto::Role::monitoring);

  Command renewal = add_file_command(
      cert, options, "renew",
      "Renew certificates without changing their keys; running nodes reload them", renew);
  renewal
      .option("FILE", options.files,
              "Certificates in PEM format; the files keep their owner and mode")
      .required();
  add_ca_option(renewal);
  renewal
      .option("--valid-days,--days", options.lifetime_days,
              "Set the validity period, in days from now")
      .range(1, 36500)
      .shows_default();
}

}  // namespace

void add_cert_commands(Command& root) {
  Command cert =
      root.group("cert", "Manage the CA and the certificates of nodes, operators and monitors");
  auto& options = cert.state<CertOptions>();
  Command ca =
      add_file_command(cert, options, "init", "Create the CA for a manual cluster setup", init);
  ca.option("--ca,--dir", options.directory, "Write ca.pem and ca.key to this directory")
      .shows_default();
  ca.option("--cluster-id", options.cluster_id,
            "Set the cluster id: 32 hexadecimal digits (default: random)");
  add_issuing_commands(cert, options);
  add_ca_rotation_command(cert);
  add_cert_restore_command(cert);
  Command decrypt =
      add_file_command(cert, options, "decrypt",
                       "Print the plaintext of a key file on a data drive", print_decrypted);
  decrypt.option("FILE", options.file, "Key file in the node's directory, such as ca.key")
      .required();

  ClusterCommand revoke{cert, "revoke", "Revoke a certificate on all nodes"};
  revoke.runs(
      revoke_certificate,
      revoke.text(
          "SERIAL",
          "Serial number from `cert ls` or `cert show`, or the name of an operator or monitor"));

  add_cert_list_command(cert);
  Command details = add_file_command(
      cert, options, "show", "Show the holder, serial number and expiry of a certificate", show);
  details.option("FILE", options.file, "Certificate in PEM format").required();
  details.flag("--json", options.is_json, "Print JSON");
  cert.footer(
      "EXAMPLES\n"
      "    predastore cert init --ca ca\n"
      "    predastore cert issue --ca ca --host 10.0.0.1 --host n1.example.org --out n1\n"
      "    predastore cert operator anna --ca ca\n"
      "    predastore cert monitor prometheus --ca ca\n"
      "    predastore cert renew n1.pem anna.pem --ca ca\n"
      "    predastore cert rotate trust --ca new-ca\n"
      "    predastore cert decrypt /mnt/a/ca.key\n"
      "    predastore cert show n1.pem\n"
      "    predastore cert revoke 6e5d42f9df00412be9b0cbb425bec98a --config n1/predastore.toml");
}

}  // namespace predastore::cli
