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

// The optional fields are absent if the node has not responded.
struct NodeCertificates {
  std::string node{};  // Its name.
  std::optional<std::string> serial{};
  std::optional<std::int64_t> expires_ms{};     // Since 1970.
  std::optional<std::int64_t> s3_expires_ms{};  // Also absent without HTTPS.
};
BOOST_DESCRIBE_STRUCT(NodeCertificates, (), (node, serial, expires_ms, s3_expires_ms))

struct CertificateList : RevokedCertificates {
  std::vector<NodeCertificates> nodes{};
};
BOOST_DESCRIBE_STRUCT(CertificateList, (RevokedCertificates), (nodes))

inline constexpr Endpoint<Empty, CertificateList> kListCertificates{"GET",
                                                                    "/v1/certificates/nodes"};
inline constexpr Endpoint<Empty, RevokedCertificates> kListRevoked{"GET", "/v1/certificates"};
inline constexpr Endpoint<Empty, RevokedCertificates> kRevoke{"POST",
                                                              "/v1/certificates/{serial}/revoke"};

}  // namespace predastore::admin::api
