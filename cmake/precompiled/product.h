// Headers that most units include. A change to one of them recompiles the whole program.
#pragma once

#include <string>

// Since C++20, libstdc++ instantiates the members of std::string in every unit. string.cc does it once.
extern template class std::basic_string<char>;

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/json.hpp>
#include <charconv>
#include <chrono>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <sstream>
#include <thread>
#include <unordered_map>

#include "access/identity/access_state.h"
#include "base/json/codec.h"
#include "env/environment.h"
#include "env/io_monitor.h"
#include "env/periodic_task.h"
#include "env/sync.h"
#include "env/task.h"
#include "http/message.h"
#include "kv/kv.h"
#include "meta/client/requests.h"
#include "meta/meta_service.h"
#include "meta/settings.h"
#include "meta/state/state_machine.h"
#include "model/ids.h"
#include "object/object_store.h"
#include "raft/replica.h"
#include "repair/healing/heal_status.h"
#include "ring/placement.h"
#include "rpc/rpc.h"
#include "shard/drives/drive_set.h"
#include "shard/shard_service.h"
#include "shard/store/shard_store.h"
#include "telemetry/log.h"
