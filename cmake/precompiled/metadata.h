// Headers for `meta` and the folders that use it.
#pragma once

#include <boost/json/value.hpp>

#include "base/json/codec.h"
#include "common.h"
#include "env/periodic_task.h"
#include "http/message.h"
#include "meta/client/requests.h"
#include "meta/meta_service.h"
#include "object/object_store.h"
#include "raft/replica.h"
#include "rpc/rpc.h"
#include "shard/shard_service.h"
#include "telemetry/log.h"
