#include "base/host_port.h"

#include <gtest/gtest.h>

namespace predastore {
namespace {

TEST(HostPort, addresses_round_trip) {
  for (const char* text : {"store-1.example:7700", "10.0.0.1:1", "[::1]:65535"})
    EXPECT_EQ(parse_host_port(text)->to_string(), text);
  EXPECT_EQ(parse_host_port("[::1]:80")->host, "::1");
}

TEST(HostPort, the_default_port_applies_only_without_a_port) {
  EXPECT_EQ(parse_host_port("[::1]", 443)->to_string(), "[::1]:443");
  EXPECT_EQ(parse_host_port("host:80", 443)->port, 80);
  EXPECT_FALSE(parse_host_port("host:", 443));
}

TEST(HostPort, malformed_addresses_are_rejected) {
  for (const char* text : {"", "host", ":80", "[]:80", "[::1]", "host:0", "host:65536", "host:8x"})
    EXPECT_FALSE(parse_host_port(text)) << text;
}

}  // namespace
}  // namespace predastore
