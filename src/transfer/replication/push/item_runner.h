#pragma once

#include <memory>

#include "copy/orders/task_runner.h"

namespace predastore::push {

// Sends the items of replication queues from the loop of `env`. Every item can be repeated.
std::shared_ptr<importer::TaskRunner> make_item_runner(Environment env);

}  // namespace predastore::push
