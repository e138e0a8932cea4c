#pragma once

#include <functional>

#include "env/environment.h"
#include "kms/key_service.h"
#include "meta/meta_service.h"
#include "object/object_store.h"

namespace predastore::importer {

// The parts of one event loop that a worker writes through. They outlive the worker.
struct LocalStore {
  Environment env;
  object::ObjectStore& objects;
  meta::MetaService& meta;
  kms::KeyService* keys = nullptr;
  std::function<bool()> has_room{};  // for more metadata; may be empty
};

}  // namespace predastore::importer
