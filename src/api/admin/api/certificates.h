#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

struct RevokedCertificate {
  std::string serial{};
  std::string revoked_by{};
};
BOOST_DESCRIBE_STRUCT(RevokedCertificate, (), (serial, revoked_by))

struct RevokedCertificates {
  std::vector<RevokedCertificate> revoked{};  // Sorted by serial number.
};
BOOST_DESCRIBE_STRUCT(RevokedCertificates, (), (revoked))

inline constexpr Endpoint<Empty, RevokedCertificates> kListRevoked{"GET", "/v1/certificates"};
inline constexpr Endpoint<Empty, RevokedCertificates> kRevoke{"POST",
                                                              "/v1/certificates/{serial}/revoke"};

}  // namespace predastore::admin::api
