#include "node/server.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <boost/asio/post.hpp>
#include <cstdio>
#include <functional>
#include <memory>
#include <set>

#include "admin/admin_api.h"
#include "audit/audit_log.h"
#include "base/build_name.h"
#include "base/last_words.h"
#include "base/shell_word.h"
#include "cluster/health/cluster_view.h"
#include "cluster/identity/admission_rules.h"
#include "cluster/identity/certificate_files.h"
#include "cluster/identity/node_certificate.h"
#include "cluster/members/registry.h"
#include "cluster/upgrades/level_gate.h"
#include "config/console_config.h"
#include "config/surroundings.h"
#include "console/backend.h"
#include "drives/self_restart.h"
#include "env/host.h"
#include "env/loop_threads.h"
#include "env/memory_limit.h"
#include "env/no_files.h"
#include "env/processors.h"
#include "env/run_task.h"
#include "features/settings/settings_sync.h"
#include "http/server.h"
#include "kv/rows_read.h"
#include "net/dual_transport.h"
#include "node/bulk_transport.h"
#include "node/drain.h"
#include "node/gateway/console_setup.h"
#include "node/gateway/gateway_settings.h"
#include "node/gateway/s3_service.h"
#include "node/listen_address.h"
#include "node/log_level.h"
#include "node/metadata_care.h"
#include "node/node_start.h"
#include "node/open_files.h"
#include "node/process_end.h"
#include "node/process_numbers.h"
#include "node/process_setup.h"
#include "node/service_manager.h"
#include "node/startup/apply_file_watch.h"
#include "node/startup/generated_key.h"
#include "node/startup/metrics_port.h"
#include "node/startup/minio_conversion.h"
#include "node/startup/minio_owner.h"
#include "node/startup/minio_setup.h"
#include "node/startup/provisioning.h"
#include "node/startup/read_only_storage.h"
#include "node/startup/served_level.h"
#include "node/startup/side_server.h"
#include "node/startup_progress.h"
#include "node/stop_signals.h"
#include "telemetry/log.h"
#include "telemetry/log_output.h"
#include "telemetry/node_names.h"

namespace predastore::node {

namespace {

// Of the second phase of a stop, which also follows a start that failed.
constexpr Duration kRequestsMayFinish = 1s;
constexpr Duration kJournalMayFinish = 5s;  // outlasts a fragment's timeout, if time is left
constexpr Duration kEndsWithin = 9s;        // below the 10 s that containers are given
constexpr Duration kStoresCloseWithin = 1s;
// So long a service manager waits for S3. A new cluster begins when all of its machines run, and
// the command that starts the first one must not wait for the others.
constexpr Duration kReadyWithin = 10s;
// With fewer loops, the cores limit small writes before the home loop does.
constexpr std::uint32_t kLoopsToOffloadQuic = 4;

// Nothing is owed to anybody yet, and an orderly end would first wait for what has just begun.
[[noreturn]] void end_unserved(const Error& error) {
  run_last_step();
  telemetry::flush_log();
  write_last_words(
      fmt::format("predastore: {}\n", error.detail.empty() ? error.to_string() : error.detail));
  ::_exit(1);
}

// Everything of the process that has a life of its own, in the order in which it is made.
class Process final : public Platform {
 public:
  Process(ProductionHost& host, LoopThreads& other_loops, Config config, FileShares files,
          ReadOnlyStorage* read_only)
      : host_(host),
        read_only_(read_only),
        other_loops_(other_loops),
        env_(read_only != nullptr ? read_only->environment() : host.environment()),
        config_(std::move(config)),
        files_(files),
        admission_(env_.clock, config_.node_id),
        node_certificate_(env_, {config_.ca_file, config_.certificate_file, config_.key_file}),
        tasks_(env_.executor, env_.clock) {}

  Task<Result<void>> run() {
    Result<void> opened = co_await open();
    if (opened) {
      telemetry::log_info("serve", {{"node", config_.node_name},
                                    {"version", build_name()},
                                    {"event_loops", config_.threads},
                                    {"s3", config_.s3_address},
                                    {"cluster", config_.cluster_address},
                                    {"admin", config_.admin_address},
                                    {"console", console_url()}});
      print_banner();
      announce_minio_api(config_);
      env_.clock.cancel(ready_timer_);
      tell_service_manager(fmt::format("READY=1\nSTATUS=serving S3 at {}", config_.s3_address));
      if (config_.startup.on_serving) config_.startup.on_serving();
      co_await serve_and_drain();
    } else {
      env_.clock.cancel(ready_timer_);
      telemetry::log_error("failed to start", {{"error", opened.error().to_string()}});
      if (node_ || !has_found_metadata_) end_unserved(opened.error());
    }
    end_at_once_on_signals();
    ends_at_ = std::min(ends_at_, env_.clock.now() + kEndsWithin);
    end_within(std::max<Duration>(ends_at_ - env_.clock.now(), 1ms), opened ? 0 : 1);
    co_await close();
    telemetry::flush_log();
    co_return opened;
  }

  drives::MakeDrive drive_factory() override {
    return [this](const std::string& reserve_in) {
      return read_only_ != nullptr ? read_only_->make_drive() : host_.make_drive(reserve_in);
    };
  }

  Task<Result<Endpoint>> open_endpoint(Config config) override {
    config_ = std::move(config);
    has_found_metadata_ = true;
    for (const std::string& exposed : exposed_secrets(config_))
      telemetry::log_warn("found an exposed secret", {{"reason", exposed}});
    PREDA_CO_CHECK(audit_.open(config_.node_name, audit_options_of(config_)));
    PREDA_CO_TRY(ca_pem_, load_text(config_.ca_file));
    PREDA_CO_TRY(certificate_, co_await node_certificate_.load(ca_pem_));
    PREDA_CO_CHECK(co_await open_transport());
    Endpoint endpoint{transport_.get(), &transport_->quic()};
    endpoint.presence = process_presence(config_.cluster_address);
    co_return endpoint;
  }

  Result<void> equip(NodeOptions& options) override {
    PREDA_CHECK(adapt_to_machine(options));
    copies_ = options.copies;
    options.metadata_threads = {&host_.metadata_files, &host_.metadata_blocking};
    MetadataCare::Leave leave;
    if (copies_) {
      leave = [this](const std::string& reason) {
        boost::asio::post(env_.executor, [this, reason] { tasks_.spawn(leave_metadata(reason)); });
      };
    }
    if (read_only_ != nullptr) {
      read_only_->equip(options);
    } else {
      metadata_care_ = std::make_unique<MetadataCare>(host_, config_.data_dir, std::move(leave));
      metadata_care_->equip(options);
    }
    limit_stores(options, files_);
    options.shard_files_open_max = files_.shard_files;
    options.refuse_peers = [this](std::set<NodeId> departed) {
      admission_.set_departed(std::move(departed));
    };
    options.lane_status = [this] { return member_lane_status(); };
    options.is_administered_by_nodes = cluster::needs_node_administration(config_.ca_file, ca_pem_);
    return {};
  }

  void exit_process(ExitCause cause, const std::string& reason) override {
    telemetry::log_error(exit_message(cause), {{"reason", reason}});
    telemetry::flush_log();
    if (cause == ExitCause::failover) drives::restart_with_drive_keys(config_);
    ::_exit(cause == ExitCause::rejected ? permanent_failure_exit_code() : 1);
  }

 private:
  Task<Result<void>> open() {
    auto opening = start_node(env_, config_, this);
    PREDA_CO_TRY(node_, co_await with_startup_progress(env_.clock, std::move(opening)));
    co_await generated_key_.emplace(env_, *node_).take_proof();
    features::SettingsSync& settings_sync = *node_->features().settings;
    settings_ = std::make_unique<GatewaySettings>(env_, config_, audit_, settings_sync);
    PREDA_CO_CHECK(settings_->open());
    node_->set_starting(true);
    tasks_.spawn(node_->run());
    const ListenAddress admin_at = co_await find_listen_address(env_, config_.admin_address);
    co_await wait_for_port(env_, admin_at, PortKind::Tcp);
    PREDA_CO_CHECK(listen_admin(admin_at));
    ready_timer_ = env_.clock.call_at(env_.clock.now() + kReadyWithin, [this] {
      tell_service_manager(node_->level_gate().is_below()
                               ? "READY=1\nSTATUS=waiting for the upgrade of the cluster"
                               : "READY=1\nSTATUS=waiting for a metadata quorum");
    });
    node_certificate_.start(node_->tasks(), [this](const auto& pair) { return use(pair); });
    co_await node_->wait_until_running();
    node_->tasks().start(settings_sync);
    if (!config_.startup.metrics_address.empty()) {
      metrics_server_.emplace(env_, answer_metrics(env_, admin_api_->dispatcher()));
      PREDA_CO_CHECK(
          co_await metrics_server_->start(config_.startup.metrics_address, std::nullopt));
    }
    PREDA_CO_CHECK(co_await open_s3());
    // Last, so that the lane cannot take a TCP port that the configuration gives to a listener.
    co_await open_lanes();
    co_return Result<void>{};
  }

  Task<void> open_lanes() {
    for (net::DualTransport* const other : loop_transports_) {
      if (other != nullptr) co_await share_shard_connections(transport_.get(), other);
    }
    const auto apply = [this](const net::LaneSettings& lanes) {
      transport_->configure(lanes);
      on_other_loops([lanes](net::DualTransport& other) { other.configure(lanes); });
    };
    bulk_transport_.emplace(env_.clock, node_->meta(), config_, *loop_options_.loss, apply);
    node_->tasks().start(*bulk_transport_);
  }

  Task<void> leave_metadata(std::string reason) {
    (void)co_await copies_->leave(std::move(reason));
  }

  Task<Result<void>> open_loop_stores(S3Service::Options* options) {
    loop_transports_ = std::vector<std::atomic<net::DualTransport*>>(other_loops_.size());
    for (std::size_t i = 0; i < other_loops_.size(); ++i) {
      Loop& loop = other_loops_.loop(i);
      const Environment env{loop.executor(), loop.clock(), host_.random, no_files_, host_.blocking};
      const Node::Connect dial = [this, env, i] { return connect(env, i); };
      PREDA_CO_TRY(LoopStore* const store, co_await node_->open_store(env, dial));
      options->other_loops.push_back({env, store});
    }
    co_return Result<void>{};
  }

  Task<Result<void>> open_s3() {
    S3Service::Options options;
    options.connections_max = files_.s3_connections;
    options.overflow_connections_max = files_.overflow_connections;
    options.audit = audit_.gateway_hook();
    options.documents = documents_;
    options.dispatcher = &admin_api_->dispatcher();
    if (!config_.s3_tls_certificate_file.empty()) {
      s3_certificate_ = std::make_unique<cluster::CertificateFiles>(
          env_, "S3", config_.s3_tls_certificate_file, config_.s3_tls_key_file);
      options.tls.emplace();
      PREDA_CO_TRY(options.tls->certificate, co_await s3_certificate_->load());
    }
    co_await wait_for_served_level(env_, node_.get(), options.tls);
    const bool may_convert = has_minio_volumes(config_);
    if (may_convert) {  // a conversion copies on all loops
      PREDA_CO_CHECK(co_await open_loop_stores(&options));
      minio_owner_ = std::make_unique<MinioOwner>(env_, *node_);
    }
    if (read_only_ == nullptr) {
      PREDA_CO_CHECK(co_await provision(env_, node_.get(), minio_owner_.get(), options.tls));
      co_await generated_key_->disable_if_unused();
      if (config_.startup.apply_file) node_->tasks().start(apply_file_.emplace(env_, *node_));
      if (config_.startup.minio.find_directory_buckets)
        node_->tasks().start(bucket_directories_.emplace(env_, *node_));
    } else if (may_convert) {
      // This only checks the volumes.
      PREDA_CO_CHECK(co_await convert_minio_volumes(env_, node_.get(), minio_owner_.get()));
    }
    options.at = co_await find_listen_address(env_, config_.s3_address);
    co_await wait_for_port(env_, options.at, PortKind::Tcp);
    if (!may_convert) {
      PREDA_CO_CHECK(co_await open_loop_stores(&options));
    }
    if (const Result<void> opened = open_console(); !opened)
      telemetry::log_error("failed to start the console", {{"error", opened.error().detail}});
    options.console_backend = console_.get();
    // At least the spare files of the process; half of the unassigned ones go to the metadata.
    options.console_connections_max = std::clamp<std::size_t>(files_.unassigned / 2, 16, 1024);
    s3_ = std::make_unique<S3Service>(env_, *node_, settings_->live());
    PREDA_CO_CHECK(co_await s3_->open(std::move(options)));
    is_s3_open_ = true;
    node_->set_starting(false);
    show_certificate();  // it may have been renewed meanwhile
    if (s3_certificate_) {
      s3_certificate_->on_change([this](const auto& pair) { return s3_->reload_tls(pair); });
      node_->tasks().start(*s3_certificate_);
    }
    co_return Result<void>{};
  }

  Result<void> open_console() {
    if (console_options_of(config_).address.empty()) return {};
    PREDA_TRY(console::Options options, load_console_options(config_));
    options.live_settings = &settings_->live();
    console_ = std::make_unique<console::Backend>(
        console::Backend::Parts{env_, node_->meta(), node_->access(), node_->key_usage(),
                                admin_api_->dispatcher(), *documents_, audit_.admin_hook()},
        std::move(options));
    node_->tasks().start(console_->upkeep());
    return {};
  }

  std::string console_url() const { return s3_->serves_console() ? console_url_of(config_) : ""; }

  // A renewed one, for other nodes and for operators.
  Result<void> use(const crypto::CertificatePair& pair) {
    ca_pem_ = node_certificate_.ca_pem();
    transport_->set_trusted(ca_pem_);
    PREDA_CHECK(transport_->use_certificate(pair));
    PREDA_CHECK(admin_server_->reload_tls(http::TlsServerOptions{pair, ca_pem_}));
    certificate_ = pair;
    show_certificate();
    return {};
  }

  // On the connections of the other loops.
  void show_certificate() {
    on_other_loops([pair = certificate_, ca_pem = ca_pem_](net::DualTransport& other) {
      other.set_trusted(ca_pem);
      (void)other.use_certificate(pair);
    });
  }

  void on_other_loops(const std::function<void(net::DualTransport&)>& call) {
    for (std::size_t i = 0; i < loop_transports_.size(); ++i) {
      net::DualTransport* const transport = loop_transports_[i];
      if (transport == nullptr) continue;
      boost::asio::post(other_loops_.loop(i).executor(), [transport, call] { call(*transport); });
    }
  }

  // Called on the loop of `env`, which dials other nodes from a port of its own.
  Task<Result<std::unique_ptr<net::Transport>>> connect(Environment env, std::size_t loop) {
    net::QuicOptions options = loop_options_;
    net::TcpOptions tcp = tcp_options(files_, other_loops_.size() + 1);
    tcp.is_listening = false;
    PREDA_CO_TRY(auto transport, co_await net::DualTransport::create(
                                     env, other_loops_.loop(loop).io(), std::move(options), tcp));
    loop_transports_[loop] = transport.get();
    co_return std::unique_ptr<net::Transport>{std::move(transport)};
  }

  Task<Result<void>> open_transport() {
    const ListenAddress at = co_await find_listen_address(env_, config_.cluster_address);
    co_await wait_for_port(env_, at, PortKind::Udp);
    net::QuicOptions options;
    options.listen_host = at.host;
    options.listen_port = at.port;
    options.self = config_.node_id;
    options.ca_pem = ca_pem_;
    options.cert_pem = certificate_.cert_pem;
    options.key_pem = certificate_.key_pem;
    options.streams_max = config_.tunables.peer_streams_max;
    options.large_packets = config_.startup.large_packets.value_or(config_.tunables.large_packets);
    options.admits = [this](const crypto::Holder& peer) {
      return admission_.admit_peer(peer).has_value();
    };
    options.loss = std::make_shared<net::LossMeter>();
    options.name_of = telemetry::node_name;
    loop_options_ = options;
    loop_options_.listen_port = 0;
    options.on_rejected_as_removed = [this](NodeId peer) {
      boost::asio::post(env_.executor, [this, peer] {
        if (node_) node_->note_rejection(peer);
      });
    };
    const bool offloads_quic = config_.threads >= kLoopsToOffloadQuic;
    const net::TcpOptions tcp = tcp_options(files_, other_loops_.size() + 1);
    PREDA_CO_TRY(transport_, co_await net::DualTransport::create(
                                 env_, host_.loop.io(), std::move(options), tcp, offloads_quic));
    co_return Result<void>{};
  }

  // A removed node that still runs is rejected over TCP, which is not a fallback.
  cluster::LaneStatus member_lane_status() const {
    net::TcpStatus tcp = transport_->tcp_status();
    std::erase_if(tcp.fallbacks, [this](const auto& fallback) {
      return !node_ ||
             std::ranges::count(node_->registry().nodes(), fallback.first, &NodeRecord::node) == 0;
    });
    return lane_status(tcp, *loop_options_.loss);
  }

  Result<void> listen_admin(const ListenAddress& at) {
    admission_rules_ = std::make_unique<cluster::AdmissionRules>(env_, node_->meta(), admission_);
    node_->tasks().start_now(*admission_rules_);
    admin::Services services = node_->admin_services();
    services.local_numbers = [this] { return local_numbers(); };
    services.survey.certificates = [this] { return certificate_state(); };
    services.survey.console_url = advertised_console_url(config_);
    services.survey.reached_connection_limit = [this] {
      const http::ServerStats stats = is_s3_open_ ? s3_->stats() : http::ServerStats{};
      return stats.is_saturated ? stats.connections_max : 0;
    };
    services.invalidate_buckets = [this] {
      if (s3_) s3_->invalidate_buckets();
    };
    admin_api_ = std::make_unique<admin::AdminApi>(std::move(services), admission_, *documents_,
                                                   audit_.admin_hook());
    http::ServerOptions options;
    options.address = at.host;
    options.port = at.port;
    options.connections_max = files_.admin_connections;
    options.tls = http::TlsServerOptions{certificate_, ca_pem_};
    PREDA_TRY(admin_server_,
              http::Server::listen(env_, std::move(options), [this](http::Exchange& exchange) {
                return admin_api_->handle(exchange);
              }));
    tasks_.spawn(admin_server_->run());
    return {};
  }

  Task<void> serve_and_drain() {
    StopSignals signals{host_.loop.io()};
    co_await signals.wait([this] { reload(); });
    // With the default timeout, both phases together must fit into the time of a container.
    const Duration timeout = config_.startup.stop_timeout;
    const Duration limit = timeout <= kDefaultStopTimeout ? kEndsWithin : timeout + kEndsWithin;
    ends_at_ = env_.clock.now() + limit;
    end_within(limit, 0);
    tell_stopping(limit + 1s);
    telemetry::log_info("stop", {{"node", config_.node_name}});
    if (timeout == Duration::zero()) co_return;
    Drain drain{env_, *node_, *s3_, signals, timeout};
    co_await drain.run();
  }

  void reload() {
    tell_reloading(env_.clock.now());
    telemetry::reopen_log_file();
    telemetry::log_info("received a reload request", {{"node", config_.node_name}});
    reload_log_level(config_);
    node_certificate_.reload();
    if (s3_certificate_) s3_certificate_->wake();
    tell_service_manager("READY=1");
  }

  // In the opposite order: first nobody asks any more, then what would answer goes.
  Task<void> close() {
    const Instant deadline = env_.clock.now() + kRequestsMayFinish;
    is_s3_open_ = false;
    node_certificate_.stop();
    if (bulk_transport_) bulk_transport_->stop();
    if (s3_certificate_) s3_certificate_->stop();
    admission_.stop();
    if (node_) node_->drain();
    const Instant patience = env_.clock.now() + kRequestsMayFinish / 2;
    if (node_) (void)env_.clock.call_at(patience, [this] { node_->give_up(); });
    if (s3_) co_await s3_->stop(deadline);
    if (minio_owner_) co_await minio_owner_->release();
    loop_transports_.clear();
    if (admin_server_) co_await admin_server_->stop(deadline);
    if (metrics_server_) co_await metrics_server_->stop();
    if (node_) {
      const Result<void> completed = co_await node_->complete_journal(
          std::min(deadline + kJournalMayFinish, ends_at_ - kStoresCloseWithin));
      if (!completed)
        telemetry::log_warn("failed to confirm that the metadata journal has the last changes",
                            {{"error", completed.error().to_string()}});
      if (generated_key_) co_await generated_key_->store_proof();
      co_await node_->stop();
    } else if (transport_) {
      co_await transport_->stop();
    }
    (void)co_await tasks_.join();
    audit_.close();
  }

  cluster::CertificateState certificate_state() const {
    cluster::CertificateState state;
    if (const auto holder = crypto::holder_of(certificate_.cert_pem))
      state = {holder->serial, holder->ends_ms};
    state.renewal_problem = node_certificate_.renewal_problem(admission_);
    if (s3_certificate_) state.s3_ends_ms = s3_certificate_->expiry_ms();
    return state;
  }

  admin::LocalNumbers local_numbers() const {
    admin::LocalNumbers numbers;
    numbers.node = node_->status();
    const ProcessNumbers process = process_numbers();
    numbers.resident_memory_bytes = process.resident_memory_bytes;
    numbers.cpu_seconds = process.cpu_seconds;
    numbers.open_files = process.open_files;
    numbers.metadata_bytes = node_->state().stored_bytes();
    numbers.inline_bytes = node_->state().inline_bytes();
    numbers.metadata_rows = kv::rows_read().metadata;
    numbers.metadata_bulk_rows = kv::rows_read().metadata_bulk;
    numbers.drive_index_rows = kv::rows_read().drive_index;
    numbers.dropped_log_lines = telemetry::dropped_log_lines();
    numbers.audit_lines_lost = audit_.lost_lines();
    if (!is_s3_open_) return numbers;
    numbers.rate_limited_requests = s3_->rate_limited_requests();
    numbers.s3 = s3_->stats();
    numbers.access_log_lines_lost = s3_->lost_log_lines();
    numbers.more = s3_->metrics();
    return numbers;
  }

  void print_banner() const {
    if (::isatty(STDOUT_FILENO) == 0) return;  // the log has the same addresses
    fmt::print(
        "predastore {} node {}\n  S3              {}://{}\n  admin API       https://{}\n"
        "  status          predastore status --config {}\n",
        build_name(), config_.node_name, s3_certificate_ ? "https" : "http", config_.s3_address,
        config_.admin_address, shell_word(config_.path));
    if (s3_->serves_console()) fmt::print("  console         {}\n", console_url());
    std::fflush(stdout);
  }

  ProductionHost& host_;
  ReadOnlyStorage* read_only_;  // null: the node can write
  LoopThreads& other_loops_;
  NoFiles no_files_;  // for them
  Environment env_;
  Config config_;
  bool has_found_metadata_ = false;
  std::shared_ptr<raft::Copies> copies_;
  const FileShares files_;
  audit::AuditLog audit_{env_.clock};
  std::shared_ptr<s3::DocumentMemory> documents_ = std::make_shared<s3::DocumentMemory>();
  cluster::Admission admission_;
  cluster::NodeCertificate node_certificate_;
  std::string ca_pem_;
  crypto::CertificatePair certificate_;
  std::unique_ptr<net::DualTransport> transport_;
  net::QuicOptions loop_options_;  // of the transports of the other loops
  // Which the node has, until it stops. Each loop writes its own while it opens.
  std::vector<std::atomic<net::DualTransport*>> loop_transports_;
  std::unique_ptr<MetadataCare> metadata_care_;
  std::unique_ptr<Node> node_;
  std::optional<GeneratedKey> generated_key_;
  std::unique_ptr<MinioOwner> minio_owner_;
  std::unique_ptr<GatewaySettings> settings_;
  std::unique_ptr<cluster::AdmissionRules> admission_rules_;
  std::optional<BulkTransportSetting> bulk_transport_;
  std::unique_ptr<admin::AdminApi> admin_api_;
  std::unique_ptr<cluster::CertificateFiles> s3_certificate_;
  std::unique_ptr<console::Backend> console_;
  std::unique_ptr<S3Service> s3_;
  bool is_s3_open_ = false;
  std::unique_ptr<http::Server> admin_server_;
  std::optional<BucketDirectoryWatch> bucket_directories_;
  std::optional<ApplyFileWatch> apply_file_;
  std::optional<SideServer> metrics_server_;
  Clock::TimerId ready_timer_ = 0;
  Instant ends_at_ = kNever;  // of a process that is stopping
  TaskGroup tasks_;
};

Task<Result<void>> run_process(ProductionHost& host, LoopThreads& other_loops, Config config,
                               FileShares files) {
  std::unique_ptr<ReadOnlyStorage> read_only;
  if (!config.read_only_reason.empty()) {
    telemetry::log_error("started in read-only mode", {{"reason", config.read_only_reason}});
    read_only = std::make_unique<ReadOnlyStorage>(host);
  }
  Process process{host, other_loops, std::move(config), files, read_only.get()};
  co_return co_await process.run();
}

}  // namespace

Result<void> run_server(Config config) {
  end_at_once_on_signals();
  apply_log_level(config);
  telemetry::write_log_by_thread();
  choose_loops(config, usable_processors(), memory_limit_bytes());
  PREDA_TRY(const FileShares files, share_open_files(config));
  PREDA_CHECK(check_threads(threads_needed(config)));
  ProductionHost host{blocking_threads(config)};
  PREDA_CHECK(prepare_host(host, config));
  LoopThreads other_loops = start_other_loops(host, config);
  return run_until_done(host.loop, run_process(host, other_loops, std::move(config), files));
}

}  // namespace predastore::node
