#pragma once

#include "volume/volume.h"

// The settings and identities in .minio.sys, in the form in which a running MinIO returns them.
namespace predastore::volume {

using Documents = std::map<std::string, std::string, std::less<>>;

// By S3 subresource, and "quota". NotFound if the bucket does not exist.
Result<Documents> load_bucket_settings(const Volume& volume, const std::string& bucket);
Result<Documents> parse_bucket_metadata(std::string_view bytes);

// The files of `mc admin cluster iam export`. One unreadable file fails all, because it could hold
// a Deny. Errors contain no secret.
Result<Documents> load_identities(const VolumePtr& volume);
// For fingerprints, which must not depend on the static key: the same, or the stored files if any
// is encrypted.
Result<Documents> load_stored_identities(const VolumePtr& volume);
// `files` are named relative to config/iam/.
Result<Documents> export_identities(const Documents& files);

}  // namespace predastore::volume
