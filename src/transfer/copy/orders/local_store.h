#pragma once

#include <functional>
#include <memory>

#include "env/environment.h"
#include "kms/key_service.h"
#include "meta/meta_service.h"
#include "object/object_store.h"

namespace predastore::importer {

class TaskRunner;

// The parts of one event loop that a worker writes through. They outlive the worker.
struct LocalStore {
  Environment env;
  object::ObjectStore& objects;
  meta::MetaService& meta;
  kms::KeyService* keys = nullptr;
  std::function<bool()> has_room{};      // for more metadata; may be empty
  std::shared_ptr<TaskRunner> runner{};  // null: the tasks are those of an import
};

}  // namespace predastore::importer
