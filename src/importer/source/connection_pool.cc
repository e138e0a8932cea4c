#include "importer/source/connection_pool.h"

#include <algorithm>
#include <utility>

namespace predastore::importer::s3source {
namespace {

constexpr Duration kIdleConnectionMax = 15s;      // AWS closes idle connections after about 20 s
constexpr std::size_t kCachedConnectorsMax = 16;  // each has a TLS context

}  // namespace

Error stopped_error() {
  return make_error(ErrorCode::Cancelled, "the request to the source was cancelled");
}

void Gate::Leave::operator()(Gate* gate) const {
  --gate->holders_;
  gate->admit();
}

Task<Result<Gate::Permit>> Gate::enter() {
  const std::uint64_t ticket = tickets_issued_++;
  admit();
  while (ticket >= tickets_admitted_) {
    if (is_closed_) co_return stopped_error();
    co_await changed_.wait();
  }
  co_return Permit(this);
}

Gate::Permit Gate::enter_beyond_limit() {
  ++holders_;
  return Permit(this);
}

void Gate::set_limit(std::size_t limit) {
  limit_ = limit;
  admit();
}

void Gate::close() {
  is_closed_ = true;
  changed_.notify_all();
}

// The signal wakes waiters in the order of their tickets.
void Gate::admit() {
  while (!is_closed_ && tickets_admitted_ < tickets_issued_ && holders_ < limit_) {
    ++tickets_admitted_;
    ++holders_;
    changed_.notify_one();
  }
}

void RequestWindow::on_throttled(std::uint64_t sent_in) {
  if (sent_in != epoch_) return;
  ++epoch_;
  served_ = 0;
  gate_.set_limit(std::max<std::size_t>(1, std::min(gate_.limit(), gate_.holders()) / 2));
}

void RequestWindow::on_served() {
  if (gate_.limit() == limit_max_ || ++served_ < gate_.limit()) return;
  served_ = 0;
  gate_.set_limit(gate_.limit() + 1);
}

PooledConnection::PooledConnection(ConnectionPool& pool, Gate::Permit slot, std::string subdomain)
    : pool_(pool), slot_(std::move(slot)), subdomain_(std::move(subdomain)) {
  pool_.in_use_.insert(this);
}

PooledConnection::~PooledConnection() {
  pool_.in_use_.erase(this);
  if (client_ != nullptr && client_->is_reusable())
    pool_.idle_.push_back({std::move(client_), pool_.env_.clock.now(), subdomain_});
}

Task<Result<void>> PooledConnection::open() {
  auto& idle = pool_.idle_;
  const Instant now = pool_.env_.clock.now();
  while (!idle.empty() && now - idle.front().since > kIdleConnectionMax) idle.pop_front();
  const auto newest = std::find_if(idle.rbegin(), idle.rend(), [this](const auto& each) {
    return each.subdomain == subdomain_;
  });
  is_reused_ = newest != idle.rend();
  if (is_reused_) {
    client_ = std::move(newest->client);
    idle.erase(std::next(newest).base());
    co_return Result<void>{};
  }
  if (idle.size() >= pool_.slots_.limit()) idle.pop_front();
  PREDA_CO_TRY(const auto connector, pool_.connector_for(subdomain_));
  PREDA_CO_TRY(client_, co_await connector->connect());
  co_return Result<void>{};
}

Task<Result<void>> PooledConnection::reopen() {
  client_.reset();
  pool_.idle_.clear();
  co_return co_await open();
}

void PooledConnection::close() {
  if (client_ != nullptr) client_->close();
}

Result<std::shared_ptr<http::Connector>> ConnectionPool::connector_for(
    const std::string& subdomain) {
  if (is_stopped_) return stopped_error();
  if (const auto found = connectors_.find(subdomain); found != connectors_.end())
    return found->second;
  if (connectors_.size() >= kCachedConnectorsMax)
    std::erase_if(connectors_, [](const auto& entry) { return entry.second.use_count() == 1; });
  HostPort server = target_.server;
  server.host = subdomain + server.host;
  PREDA_TRY(auto connector, http::Connector::create(env_, std::move(server), target_.client));
  return connectors_.emplace(subdomain, std::move(connector)).first->second;
}

void ConnectionPool::stop() {
  is_stopped_ = true;
  slots_.close();
  for (const auto& [subdomain, connector] : connectors_) connector->cancel();
  idle_.clear();
  for (PooledConnection* connection : in_use_) connection->close();
}

}  // namespace predastore::importer::s3source
