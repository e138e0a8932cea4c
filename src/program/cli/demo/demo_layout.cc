#include "cli/demo/demo_layout.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "base/shell_word.h"
#include "crypto/certificates.h"
#include "drives/drive_edit.h"
#include "drives/new_drive.h"
#include "env/config_files.h"
#include "env/system_random.h"
#include "procedures/start/new_cluster.h"
#include "shard/drives/drive_identity.h"

namespace predastore::cli {

namespace {

namespace fs = std::filesystem;

Error file_error(const std::string& what, const std::string& path) {
  const ErrorCode code = errno == EEXIST ? ErrorCode::AlreadyExists : ErrorCode::Io;
  return make_error(code, fmt::format("cannot {} {}: {}", what, path, std::strerror(errno)));
}

procedures::Founder demo_founder(const DemoPlan& plan, const std::string& directory,
                                 std::uint32_t index) {
  const auto s3_port = static_cast<std::uint16_t>(plan.s3_port + index);
  procedures::NodeAddress at{"127.0.0.1", s3_port,
                             static_cast<std::uint16_t>(s3_port - kClusterPortBelow),
                             static_cast<std::uint16_t>(s3_port - kAdminPortBelow)};
  if (!plan.ports.empty()) {
    const DemoPorts& ports = plan.ports.at(index);
    at = {at.host, ports.s3, ports.cluster, ports.admin};
  }
  const std::string name = fmt::format("n{}", index + 1);
  procedures::NodeFiles files;
  files.node = procedures::entry_at(at, name);
  if (plan.node_count < plan.rs.width()) files.node.drives = plan.drive_count;
  files.rs = plan.rs;
  files.is_rs_automatic = plan.is_rs_automatic;
  files.region = "us-east-1";
  if (plan.drive_count > 1)
    files.storage_settings += fmt::format("drives = {}\n", plan.drive_count);
  if (!plan.drive_capacity.empty())
    files.storage_settings += fmt::format("drive_capacity_bytes = \"{}\"\n", plan.drive_capacity);
  if (plan.node_count == 1 && plan.settings.find("[metadata]") == std::string::npos)
    files.metadata_copies = node::copies_for(plan.rs, plan.drive_count);
  files.settings = plan.settings;
  return {directory + "/" + name, at.host, std::move(files)};
}

// An authority of its own: what it signs is no member of the cluster. Its key is not kept.
Result<void> issue_s3_certificates(const std::string& directory,
                                   std::vector<procedures::Founder>& founders) {
  SystemRandom random;
  ClusterId unrelated;
  random.fill(unrelated.bytes);
  PREDA_TRY(auto authority, crypto::CertificateAuthority::create(unrelated));
  authority.set_end(crypto::kNeverEndsMs);  // nobody could renew them
  for (procedures::Founder& founder : founders) {
    PREDA_TRY(
        founder.files.s3_certificate,
        authority.issue(procedures::random_node_id(), {"127.0.0.1", "localhost", "*.localhost"}));
  }
  return host_files().create(directory + "/s3_ca.pem", authority.cert_pem(), kPublicFile);
}

}  // namespace

Result<void> write_demo(const DemoPlan& plan, const std::string& directory) {
  std::vector<procedures::Founder> founders;
  for (std::uint32_t i = 0; i < plan.node_count; ++i) {
    founders.push_back(demo_founder(plan, directory, i));
    PREDA_CHECK(host_files().create_directory(founders.back().directory, 0777));
  }
  if (plan.has_tls) {
    PREDA_CHECK(issue_s3_certificates(directory, founders));
  }
  return procedures::write_new_cluster(host_files(), directory, std::move(founders));
}

Result<void> check_plan(const DemoPlan& plan) {
  if (plan.node_count < 1 || plan.node_count > kDemoNodesMax)
    return make_error(
        ErrorCode::InvalidArgument,
        fmt::format("--nodes {} is out of range. Use 1 to {}", plan.node_count, kDemoNodesMax));
  if (std::uint64_t{plan.node_count} * plan.drive_count < plan.rs.width())
    return make_error(
        ErrorCode::InvalidArgument,
        fmt::format(
            "--rs {}+{} needs {} nodes or drives in total, but --nodes is {} and --drives is {}",
            plan.rs.data_shards, plan.rs.parity_shards, plan.rs.width(), plan.node_count,
            plan.drive_count));
  if (plan.drive_count < 1 || plan.drive_count > shard::kDrivesMax)
    return make_error(ErrorCode::InvalidArgument,
                      fmt::format("--drives {} is out of range. Use 1 to {}", plan.drive_count,
                                  shard::kDrivesMax));
  const std::uint32_t low = kClusterPortBelow + 1;
  const std::uint32_t high = 65536 - plan.node_count;
  if (plan.s3_port < low || plan.s3_port > high)
    return make_error(ErrorCode::InvalidArgument,
                      fmt::format("--s3-port {} is out of range. Use {} to {}, because the cluster "
                                  "and admin ports are {} and {} lower",
                                  plan.s3_port, low, high, kClusterPortBelow, kAdminPortBelow));
  return {};
}

std::string DemoLayout::node_directory(std::uint32_t number) const {
  return fmt::format("{}/n{}", directory, number);
}
std::string DemoLayout::config_file(std::uint32_t number) const {
  return node_directory(number) + "/predastore.toml";
}
std::string DemoLayout::log_file(std::uint32_t number) const {
  return node_directory(number) + "/server.log";
}
std::string DemoLayout::pid_file(std::uint32_t number) const {
  return node_directory(number) + "/server.pid";
}

Result<S3Endpoint> DemoLayout::s3_endpoint(std::uint32_t number) const {
  const node::Config& config = nodes[number - 1];
  S3Endpoint endpoint{config.s3_address, config.region, std::nullopt};
  if (!config.s3_tls_certificate_file.empty()) {
    endpoint.tls.emplace();
    PREDA_TRY(endpoint.tls->ca_pem, node::load_text(s3_ca_file()));
  }
  return endpoint;
}

std::string DemoLayout::departed_file(std::uint32_t number) const {
  return node_directory(number) + "/departed";
}
bool DemoLayout::is_departed(std::uint32_t number) const {
  std::error_code error;
  return fs::exists(departed_file(number), error);
}

bool demo_exists(const std::string& directory) {
  std::error_code error;
  return fs::exists(directory + "/n1/predastore.toml", error);
}

Result<DemoLayout> load_demo(const std::string& directory) {
  if (!demo_exists(directory))
    return make_error(ErrorCode::NotFound,
                      fmt::format("found no demo cluster in {}. Pass --dir, or create the demo "
                                  "with `predastore demo --dir {}`",
                                  directory, shell_word(directory)));
  DemoLayout layout;
  std::error_code error;
  layout.directory = fs::absolute(directory, error).lexically_normal().string();
  if (layout.directory.size() > 1 && layout.directory.back() == '/') layout.directory.pop_back();
  for (std::uint32_t i = 1; i <= kDemoNodesMax; ++i) {
    const std::string path = layout.config_file(i);
    if (!fs::exists(path, error)) break;
    PREDA_TRY(auto file, drives::ConfigFile::load(path));
    layout.nodes.push_back(std::move(file.config));
  }
  return layout;
}

namespace {

// Out of `fresh`, which lies in `whole`. A cluster is there when its first node is.
Result<void> move_up(const fs::path& fresh, const fs::path& whole) {
  PREDA_TRY(std::vector<std::string> names, host_files().list(fresh));
  std::ranges::stable_partition(names, [](const std::string& name) { return name != "n1"; });
  for (const std::string& name : names) {
    PREDA_CHECK(host_files().move(fresh / name, whole / name));
  }
  return host_files().remove(fresh);
}

}  // namespace

Result<void> make_demo(const DemoPlan& plan) {
  PREDA_CHECK(check_plan(plan));
  std::error_code error;
  const fs::path target = fs::absolute(plan.directory, error).lexically_normal();
  fs::path whole = target;
  if (!whole.has_filename()) whole = whole.parent_path();
  if (!drives::is_unused(whole.string()))
    return make_error(
        ErrorCode::AlreadyExists,
        fmt::format("{} is not empty and contains no demo cluster. Choose another --dir",
                    whole.string()));
  const bool is_there = fs::exists(whole, error);
  const fs::path base = is_there ? whole : whole.parent_path();
  PREDA_CHECK(host_files().create_directories(base, 0777));
  std::string fresh = (base / ".predastore-demo-XXXXXX").string();
  if (::mkdtemp(fresh.data()) == nullptr) return file_error("create directory", fresh);
  Result<void> written = write_demo(plan, fresh);
  if (written) written = is_there ? move_up(fresh, whole) : host_files().move(fresh, whole);
  if (!written) fs::remove_all(fresh, error);
  return written;
}

}  // namespace predastore::cli
