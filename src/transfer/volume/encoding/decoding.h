#pragma once

#include "volume/volume.h"

namespace predastore::volume {

// The version that MinIO would serve: decrypted and decompressed, or with an obstacle. It reads no
// data.
Version decode_version(Version stored, const std::string& bucket, const std::string& key,
                       const crypto::Secret& static_key);

// Unauthorized if the volume was opened with a static key that decrypts none of its encrypted
// files. It reads metadata until the key has decrypted one.
Result<void> check_static_key(const VolumePtr& volume);

}  // namespace predastore::volume
