#pragma once

#include "cli/command.h"

namespace predastore::cli {

// `import rm-minio-files`, the only code that changes MinIO's files.
void add_minio_removal(Command& group);

}  // namespace predastore::cli
