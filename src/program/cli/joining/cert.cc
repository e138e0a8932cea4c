#include <fmt/format.h>

#include <filesystem>

#include "base/parse.h"
#include "base/text.h"
#include "cli/cluster/answer_fields.h"
#include "cli/commands.h"
#include "cli/demo/demo_layout.h"
#include "cli/exit_codes.h"
#include "cli/joining/node_add.h"
#include "cli/json_output.h"
#include "crypto/certificates.h"
#include "env/system_random.h"

namespace predastore::cli {

namespace {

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
  if (text.empty()) return random_node_id();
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

// Only the owner may look into what is made.
Result<void> make_directory(const std::filesystem::path& path) {
  if (path.empty() || std::filesystem::is_directory(path)) return {};
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (!error) std::filesystem::permissions(path, std::filesystem::perms::owner_all, error);
  if (!error) return {};
  return make_error(ErrorCode::Io,
                    fmt::format("cannot create {}: {}", path.string(), error.message()));
}

// OUT.pem and OUT.key.
Result<void> write_new_pair(const std::string& out, const crypto::CertificatePair& pair) {
  PREDA_CHECK(make_directory(std::filesystem::path(out).parent_path()));
  PREDA_CHECK(write_new_file(out + ".key", pair.key_pem, true));
  return write_new_file(out + ".pem", pair.cert_pem, false);
}

Result<void> init(const CertOptions& options) {
  PREDA_TRY(const ClusterId id, cluster_id_of(options.cluster_id));
  PREDA_TRY(const auto authority,
            crypto::CertificateAuthority::create(id, crypto::ClusterSetup::manual));
  PREDA_CHECK(make_directory(options.directory));
  PREDA_CHECK(write_new_file(options.directory + "/ca.key", authority.key_pem(), true));
  PREDA_CHECK(write_new_file(options.directory + "/ca.pem", authority.cert_pem(), false));
  PREDA_CHECK(write_first_operator(options.directory, authority));
  fmt::print(
      "cluster id   {0}\n"
      "CA           {1}/ca.pem (copy it to every node)\n"
      "CA key       {1}/ca.key (secret; keep it off the nodes)\n"
      "operator     {1}/operator.pem and operator.key (full admin access)\n"
      "note: node certificates can administer the cluster too, unless operator.pem is next to\n"
      "      ca.pem on every node at the first start. To restrict administration later, run\n"
      "      `predastore cluster set --admin operators` as an operator.\n"
      "next: predastore cert issue --dir {1} --host HOST --out n1\n",
      to_hex(id.span()), options.directory);
  return {};
}

Result<void> issue(const CertOptions& options) {
  PREDA_TRY(const auto authority, load_authority(options.directory));
  PREDA_TRY(const NodeId id, node_id_of(options.node_id));
  PREDA_TRY(const crypto::CertificatePair pair, authority.issue(id, options.hosts));
  PREDA_CHECK(write_new_pair(options.out, pair));
  fmt::print(
      "node id      {:016x} (node.id of its configuration)\ncertificate  {}.pem\nkey          "
      "{}.key (only its node may read it)\n",
      id.value(), options.out, options.out);
  return {};
}

Result<void> issue_for(const CertOptions& options, crypto::Role role) {
  PREDA_TRY(const auto authority, load_authority(options.directory));
  PREDA_TRY(const crypto::CertificatePair pair, authority.issue(role, options.name));
  const std::string out = options.out.empty() ? options.name : options.out;
  PREDA_CHECK(write_new_pair(out, pair));
  fmt::print("certificate  {0}.pem\nkey          {0}.key (only {1} may read it)\n", out,
             options.name);
  if (role == crypto::Role::operating)
    fmt::print("next: PREDASTORE_OPERATOR={}.pem predastore key ls --config FILE\n", out);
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
  PREDA_TRY(const auto authority, load_authority(options.directory));
  for (const std::string& file : options.files) {
    PREDA_TRY(const std::string pem, node::load_text(file));
    const auto renewed = authority.renew(pem, options.lifetime_days);
    if (!renewed) return make_error(renewed.error().code, file + ": " + renewed.error().detail);
    PREDA_CHECK(replace_file(file, *renewed));
    PREDA_TRY(const crypto::Holder holder, crypto::holder_of(*renewed));
    fmt::print("{}: {}, valid until {} UTC\n", file, holder.to_text(), time_text(holder.ends_ms));
  }
  return {};
}

int finish(const Result<void>& done) {
  return done ? kExitOk : fail(exit_code_of(done.error()), done.error().detail);
}

}  // namespace

int cert_init(const CertOptions& options) { return finish(init(options)); }
int cert_issue(const CertOptions& options) { return finish(issue(options)); }
int cert_operator(const CertOptions& options) {
  return finish(issue_for(options, crypto::Role::operating));
}
int cert_monitor(const CertOptions& options) {
  return finish(issue_for(options, crypto::Role::monitoring));
}
int cert_renew(const CertOptions& options) { return finish(renew(options)); }
int cert_show(const CertOptions& options) { return finish(show(options)); }

}  // namespace predastore::cli
