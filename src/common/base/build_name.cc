#include "base/build_name.h"

namespace predastore {

std::string_view build_name() { return PREDASTORE_VERSION PREDASTORE_COMMIT; }

}  // namespace predastore
