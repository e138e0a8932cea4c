#include "events/delivery/sink.h"

#include "events/delivery/brokers/brokers.h"
#include "events/delivery/webhook_sink.h"

namespace predastore::notify {

Result<std::unique_ptr<Sink>> make_sink(Environment env, const events::Target& target) {
  switch (target.type) {
    case events::TargetType::webhook: return make_webhook_sink(env, target);
    case events::TargetType::kafka: return make_kafka_sink(env, target);
    case events::TargetType::nats: return make_nats_sink(env, target);
    case events::TargetType::amqp: return make_amqp_sink(env, target);
    case events::TargetType::redis: return make_redis_sink(env, target);
    case events::TargetType::s3: break;
  }
  return make_error(ErrorCode::InvalidArgument, "a target of this type cannot receive events");
}

}  // namespace predastore::notify
