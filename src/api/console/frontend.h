#pragma once

#include "env/clock.h"
#include "http/server.h"

namespace predastore::console {

class Backend;

// Serves the console's port on one loop: see docs/internals/console.md. `clock` and `gateway`
// belong to that loop. Both references outlive the handler.
http::Handler make_handler(Clock& clock, Backend& backend, http::Handler gateway);

}  // namespace predastore::console
