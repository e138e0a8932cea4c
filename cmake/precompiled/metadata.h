// Headers for `meta` and the folders that use it.
#pragma once

#include <fmt/ranges.h>

#include <boost/json/value.hpp>

#include "access/identity/access_state.h"
#include "base/json/codec.h"
#include "common.h"
#include "env/io_monitor.h"
#include "env/periodic_task.h"
#include "http/message.h"
#include "kv/kv.h"
#include "meta/client/requests.h"
#include "meta/meta_service.h"
#include "meta/settings.h"
#include "meta/state/state_machine.h"
#include "object/object_store.h"
#include "raft/replica.h"
#include "repair/healing/heal_status.h"
#include "ring/placement.h"
#include "rpc/rpc.h"
#include "shard/drives/drive_set.h"
#include "shard/shard_service.h"
#include "shard/store/shard_store.h"
#include "telemetry/log.h"
