#pragma once

#include <memory>

#include "events/delivery/sink.h"

namespace predastore::notify {

// Like make_sink(). These sinks always use the real network, and start threads at the first send().
Result<std::unique_ptr<Sink>> make_kafka_sink(Environment env, const events::Target& target);
Result<std::unique_ptr<Sink>> make_nats_sink(Environment env, const events::Target& target);
Result<std::unique_ptr<Sink>> make_amqp_sink(Environment env, const events::Target& target);
Result<std::unique_ptr<Sink>> make_redis_sink(Environment env, const events::Target& target);

}  // namespace predastore::notify
