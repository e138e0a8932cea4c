#pragma once

#include "access/identity/access_cache.h"
#include "minio_admin/key_deriver.h"
#include "minio_admin/route.h"
#include "s3/minio_admin_protocol.h"

namespace predastore::minio_admin {

// The references must outlive the service.
struct ServiceParts {
  Environment env;
  access::AccessCache& identities;  // of the loop of `env`
  KeyDeriver& keys;
  Cluster cluster;
};

// MinIO's admin API for the gateway of one loop.
s3::MinioAdminService make_service(ServiceParts parts);

}  // namespace predastore::minio_admin
