// The client libraries block without a limit in DNS lookups, TLS handshakes and destructors.
// The loop therefore enforces the deadlines, and abandons a thread instead of joining it.
#include "events/delivery/brokers/broker_sink.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <netdb.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <csignal>
#include <map>
#include <system_error>

#include "base/utf8.h"
#include "env/ca_bundle.h"
#include "env/sync.h"
#include "env/thread_pool.h"

namespace predastore::notify {
namespace {

constexpr std::uint32_t kBrokerWindow = 256;
constexpr std::size_t kAbandonedThreadsMax = 8;
constexpr std::size_t kBrokerErrorMaxBytes = 500;

Result<std::vector<std::string>> resolve_broker(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (const int failure = ::getaddrinfo(host.c_str(), nullptr, &hints, &first); failure != 0)
    return broker_error(::gai_strerror(failure));
  const LibraryHandle<addrinfo, ::freeaddrinfo> owned{first};
  std::vector<std::string> addresses;
  for (const addrinfo* each = first; each != nullptr; each = each->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(each->ai_addr, each->ai_addrlen, text.data(), NI_MAXHOST, nullptr, 0,
                      NI_NUMERICHOST) == 0)
      addresses.emplace_back(text.data());
  }
  return addresses;
}

// All that the thread of a connection uses.
class ConnectionWorker {
 public:
  ConnectionWorker(BrokerConfig config, BrokerConnectionFactory factory,
                   std::shared_ptr<Mailbox> mailbox)
      : config_(std::move(config)), factory_(factory), mailbox_(std::move(mailbox)) {}

  // Each `turn` starts with another broker or address, in case the previous one hangs.
  void run(std::size_t turn) {
    // A signal would interrupt a handshake. The threads of the libraries inherit this mask.
    sigset_t signals;
    ::sigemptyset(&signals);
    for (const int number : {SIGPIPE, SIGHUP, SIGINT, SIGTERM}) ::sigaddset(&signals, number);
    ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);

    Result<void> state = connect(turn);
    while (state && !mailbox_->is_closed()) state = connection_->step();
    if (!state) mailbox_->fail(state.error());
    connection_.reset();
  }

 private:
  Result<void> connect(std::size_t turn) {
    PREDA_TRY(const TlsFiles tls, TlsFiles::open(config_.target));
    std::vector<std::string> failures;
    const std::size_t count = config_.brokers.size();
    for (std::size_t i = 0; i < count && !mailbox_->is_closed(); ++i) {
      const HostPort& broker = config_.brokers[(turn + i) % count];
      const Result<void> opened = connect_to(broker, tls, turn / count);
      if (opened) return {};
      failures.push_back(broker.to_string() + ": " + opened.error().detail);
    }
    return broker_error(fmt::format("failed to connect to {}", fmt::join(failures, "; ")));
  }

  // librabbitmq and hiredis would stop at the first address that times out.
  Result<void> connect_to(const HostPort& broker, const TlsFiles& tls, std::size_t turn) {
    std::vector<std::string> addresses(1);
    if (config_.target.type == events::TargetType::amqp ||
        config_.target.type == events::TargetType::redis) {
      PREDA_TRY(addresses, resolve_broker(broker.host));
    }
    std::vector<std::string> failures;
    for (std::size_t i = 0; i < addresses.size() && !mailbox_->is_closed(); ++i) {
      const std::string& ip = addresses[(turn + i) % addresses.size()];
      connection_ = factory_(config_, mailbox_);
      const Result<void> opened = connection_->open({broker, ip}, tls);
      if (opened) return {};
      failures.push_back(opened.error().detail + (addresses.size() > 1 ? " (" + ip + ")" : ""));
    }
    return broker_error(fmt::to_string(fmt::join(failures, ", ")));
  }

  const BrokerConfig config_;
  const BrokerConnectionFactory factory_;
  const std::shared_ptr<Mailbox> mailbox_;
  std::unique_ptr<BrokerConnection> connection_;
};

// The loop's side of one connection.
class BrokerSession : public std::enable_shared_from_this<BrokerSession> {
 public:
  explicit BrokerSession(Environment env) : env_(std::move(env)) {}
  ~BrokerSession() { abandon_thread(); }

  // The result expires when the thread has finished.
  Result<std::weak_ptr<void>> start(const BrokerConfig& config, BrokerConnectionFactory factory,
                                    std::size_t turn) {
    Descriptor event{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    if (event.get() < 0)
      return broker_error("failed to connect: " + std::system_category().message(errno));
    const auto collect = [weak = weak_from_this()] {
      if (const auto session = weak.lock()) session->collect_outcomes();
    };
    mailbox_ = std::make_shared<Mailbox>(std::move(event), [executor = env_.executor, collect] {
      boost::asio::post(executor, collect);
    });
    try {
      thread_.emplace(1);
    } catch (const std::system_error& error) {
      return broker_error(fmt::format("failed to start a thread: {}", error.what()));
    }
    const auto worker = std::make_shared<ConnectionWorker>(config, factory, mailbox_);
    thread_->run([worker, turn] { worker->run(turn); });
    return std::weak_ptr<void>{worker};
  }

  Task<Result<Receipt>> send(Message message, Duration timeout) {
    const auto entry = calls_.try_emplace(mailbox_->submit(std::move(message)), env_.clock).first;
    Call& call = entry->second;
    co_await call.done.wait_until(env_.clock.now() + timeout);
    if (!call.outcome) {
      end(make_error(ErrorCode::TimedOut,
                     fmt::format("the broker did not acknowledge the message within {} seconds",
                                 timeout / 1s)));
    }
    Result<Receipt> outcome = std::move(*call.outcome);
    calls_.erase(entry);
    co_return outcome;
  }

  void end(const Error& error) {
    if (failure_) return;
    failure_ = error;
    abandon_thread();
    for (auto& [ticket, call] : calls_) call.finish(error);
  }

  const std::optional<Error>& failure() const { return failure_; }

 private:
  struct Call {
    explicit Call(Clock& clock) : done(clock) {}
    void finish(Result<Receipt> result) {
      if (!outcome) outcome = std::move(result);
      done.notify_all();
    }
    Signal done;
    std::optional<Result<Receipt>> outcome;
  };

  void collect_outcomes() {
    Mailbox::Outcomes outcomes = mailbox_->take_outcomes();
    for (auto& [ticket, outcome] : outcomes.completed) {
      if (const auto call = calls_.find(ticket); call != calls_.end())
        call->second.finish(std::move(outcome));
    }
    if (outcomes.failure) end(*outcomes.failure);
  }

  void abandon_thread() {
    if (!thread_) return;
    mailbox_->close();
    thread_->give_up();
    thread_.reset();
  }

  Environment env_;
  std::shared_ptr<Mailbox> mailbox_;
  std::optional<ThreadPool> thread_;
  std::map<Mailbox::Ticket, Call> calls_;
  std::optional<Error> failure_;
};

class BrokerSink final : public Sink {
 public:
  BrokerSink(Environment env, BrokerConfig config, BrokerConnectionFactory factory)
      : env_(std::move(env)), config_(std::move(config)), factory_(factory) {}

  Task<Result<Receipt>> send(Message message) override {
    PREDA_CO_TRY(const auto session, open_session());
    co_return co_await session->send(std::move(message), send_timeout_of(config_.target));
  }

  std::size_t window() const override { return config_.target.concurrency.value_or(kBrokerWindow); }

  void stop() override {
    is_stopped_ = true;
    if (session_) session_->end(stopped());
  }

 private:
  static Error stopped() { return make_error(ErrorCode::Cancelled, "delivery was stopped"); }

  Result<std::shared_ptr<BrokerSession>> open_session() {
    if (is_stopped_) return stopped();
    if (session_ && !session_->failure()) return session_;
    std::erase_if(workers_, [](const auto& worker) { return worker.expired(); });
    if (workers_.size() >= kAbandonedThreadsMax) {
      return broker_error(
          session_->failure()->detail +
          "; earlier connections are still closing. If this persists, restart the metadata leader");
    }
    auto session = std::make_shared<BrokerSession>(env_);
    PREDA_TRY(auto worker, session->start(config_, factory_, session_count_++));
    workers_.push_back(std::move(worker));
    session_ = std::move(session);
    return session_;
  }

  Environment env_;
  BrokerConfig config_;
  const BrokerConnectionFactory factory_;
  std::shared_ptr<BrokerSession> session_;
  std::vector<std::weak_ptr<void>> workers_;
  std::size_t session_count_ = 0;
  bool is_stopped_ = false;
};

Result<std::string> add_memory_file(TlsFiles& files, std::string_view text) {
  const int file = files.descriptors.emplace_back(::memfd_create("pem", MFD_CLOEXEC)).get();
  if (file < 0 || ::write(file, text.data(), text.size()) != std::ssize(text)) {
    return make_error(ErrorCode::Unavailable,
                      "failed to load the certificates: " + std::system_category().message(errno));
  }
  return "/proc/self/fd/" + std::to_string(file);
}

}  // namespace

Result<std::unique_ptr<Sink>> make_broker_sink(Environment env, const events::Target& target,
                                               BrokerConnectionFactory factory) {
  PREDA_TRY(BrokerConfig config, parse_broker_config(target));
  return std::unique_ptr<Sink>{std::make_unique<BrokerSink>(env, std::move(config), factory)};
}

Error broker_error(std::string_view text) {
  std::string line = to_valid_utf8(text.substr(0, kBrokerErrorMaxBytes));
  std::ranges::replace_if(line, [](unsigned char c) { return c < 0x20 || c == 0x7f; }, ' ');
  return make_error(ErrorCode::Unavailable, std::move(line));
}

Receipt too_large_receipt() { return {"the message is too large for the broker"}; }

Result<TlsFiles> TlsFiles::open(const events::Target& target) {
  TlsFiles files;
  if (target.ca_pem.empty()) {
    files.ca_path = find_ca_bundle().value_or("");
  } else {
    PREDA_TRY(files.ca_path, add_memory_file(files, target.ca_pem));
  }
  if (!target.client_cert_pem.empty()) {
    PREDA_TRY(files.identity_path,
              add_memory_file(files, target.client_cert_pem + "\n" + target.client_key_pem));
  }
  return files;
}

}  // namespace predastore::notify
