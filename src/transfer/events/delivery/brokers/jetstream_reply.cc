#include "events/delivery/brokers/jetstream_reply.h"

#include <nats/status.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "events/delivery/brokers/broker_sink.h"

namespace predastore::notify {

Result<Receipt> parse_jetstream_reply(std::string_view text) {
  constexpr std::size_t kReplyMaxBytes = 4096;
  boost::system::error_code ignored;
  const boost::json::value reply = boost::json::parse(text.substr(0, kReplyMaxBytes), ignored);
  const auto field = [&](std::string_view pointer) {
    const boost::json::value* found = reply.find_pointer(pointer, ignored);
    return found == nullptr ? boost::json::value() : *found;
  };
  if (field("/error/err_code") == static_cast<int>(JSStreamMessageExceedsMaximumErr))
    return too_large_receipt();
  if (!field("/error").is_null()) {
    return broker_error("the stream refused the message: " +
                        boost::json::serialize(field("/error/description")));
  }
  if (field("/stream").is_string() && field("/seq").is_number()) return Receipt{};
  return broker_error("the reply is not a JetStream acknowledgement; use a subject of a stream");
}

}  // namespace predastore::notify
