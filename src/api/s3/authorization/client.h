#pragma once

#include <span>
#include <string>
#include <string_view>

#include "access/decision.h"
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

// The global condition keys of a request to any API.
access::RequestContext context_of(Client client, const http::Headers& headers, WallTime received,
                                  std::string region);

// Whether limits per client address apply to a peer: not to loopback, nor to a trusted proxy.
bool is_limited_peer(std::string_view ip, std::span<const access::policy::IpRange> trusted_proxies);

}  // namespace predastore::s3
