#pragma once

#include <memory>

#include "base/host_port.h"
#include "http/client.h"

namespace predastore::http {

// Opens any number of connections to one server. They share one TLS context, so the CA
// certificates are loaded only once. Used on the loop of env.executor.
class Connector {
 public:
  // InvalidArgument for an invalid certificate or key. Opens no connection.
  static Result<std::unique_ptr<Connector>> create(Environment env, HostPort server,
                                                   ClientOptions options);
  virtual ~Connector() = default;  // no connect() may be in flight; clients may outlive it

  virtual Task<Result<std::unique_ptr<Client>>> connect() = 0;  // errors as of Client
  // Running and later calls of connect() fail with Cancelled. Established connections stay open.
  virtual void cancel() = 0;
};

}  // namespace predastore::http
