#pragma once

#include <memory>

#include "events/delivery/sink.h"

namespace predastore::notify {

// Posts each message, signed as Standard Webhooks specifies. Errors as of make_sink().
Result<std::unique_ptr<Sink>> make_webhook_sink(Environment env, const events::Target& target);

}  // namespace predastore::notify
