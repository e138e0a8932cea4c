#pragma once

#include <span>
#include <string>

#include "access/policy/ip_range.h"
#include "http/server.h"

namespace predastore::s3 {

// The sender of a request, as aws:SourceIp and aws:SecureTransport describe it.
struct Client {
  std::string ip{};  // empty if a trusted proxy forwarded an invalid address
  bool is_secure = false;
  bool is_proxied = false;
};

// X-Forwarded-For and X-Forwarded-Proto count only if the peer is a trusted proxy. The client is
// then the rightmost address that is not a trusted proxy, because it can forge all before that.
Client client_of(const http::Exchange& exchange,
                 std::span<const access::policy::IpRange> trusted_proxies);

}  // namespace predastore::s3
