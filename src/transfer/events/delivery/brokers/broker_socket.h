#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "events/delivery/brokers/broker_tls.h"

namespace predastore::notify {

// A TCP connection that can switch to TLS, for the thread of a BrokerConnection. Each wait has a
// timeout, and ends soon after the mailbox closes.
class BrokerSocket {
 public:
  explicit BrokerSocket(const Mailbox& mailbox) : mailbox_(mailbox) {}

  Result<void> connect(const BrokerAddress& broker);
  Result<void> start_tls(const std::string& host, const TlsFiles& files);

  Result<void> write(std::string_view bytes, Duration idle_timeout);
  // Does not wait. Empty if nothing has arrived.
  Result<std::string> read();
  Result<void> wait_for_input(Duration timeout) const;
  int descriptor() const { return socket_.get(); }

 private:
  Result<void> wait_for(int events, Duration timeout) const;
  // After a call that did not succeed: the poll events that it needs, or its error.
  Result<int> awaited_events(long status, int plain_events) const;

  const Mailbox& mailbox_;
  Descriptor socket_;
  BrokerTls tls_;
  LibraryHandle<SSL, SSL_free> session_;
};

}  // namespace predastore::notify
