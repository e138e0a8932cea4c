#include <span>

#include "base/buffer.h"
#include "events/delivery/brokers/broker_config.h"

// An accepted URL cannot inject a server or a protocol command.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  using enum events::TargetType;
  const std::string url{as_text(std::as_bytes(std::span{data, size}))};
  for (const events::TargetType type : {kafka, nats, amqp, redis}) {
    const auto config =
        notify::parse_broker_config({.type = type, .url = url, .user = "u", .password = "p"});
    if (!config) continue;
    PREDA_ASSERT(!config->brokers.empty() && config->path.find_first_of("\r\n") == url.npos);
    for (const HostPort& broker : config->brokers)
      PREDA_ASSERT(!broker.host.empty() && broker.host.find_first_of(", @/") == url.npos);
  }
  return 0;
}
