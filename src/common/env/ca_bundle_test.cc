#include "env/ca_bundle.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace predastore {
namespace {

class CaBundle : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(::mkdtemp(root_.data()), nullptr);
    ::unsetenv("SSL_CERT_FILE");
  }
  void TearDown() override {
    ::unsetenv("SSL_CERT_FILE");
    std::filesystem::remove_all(root_);
  }

  std::string create(const std::string& name) const {
    const std::filesystem::path path = root_ + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream{path} << "certificates";
    return path.string();
  }

  std::string root_ = ::testing::TempDir() + "ca-bundle-XXXXXX";
};

TEST_F(CaBundle, is_found_on_rhel_and_debian) {
  EXPECT_EQ(find_ca_bundle(root_), std::nullopt);
  const std::string rhel = create("/etc/pki/tls/certs/ca-bundle.crt");
  EXPECT_EQ(find_ca_bundle(root_), rhel);
  const std::string debian = create("/etc/ssl/certs/ca-certificates.crt");
  EXPECT_EQ(find_ca_bundle(root_), debian);
}

TEST_F(CaBundle, a_missing_configured_file_does_not_fall_back_to_the_system) {
  create("/etc/ssl/certs/ca-certificates.crt");
  ::setenv("SSL_CERT_FILE", "/missing.pem", 1);
  EXPECT_EQ(find_ca_bundle(root_), "/missing.pem");
}

}  // namespace
}  // namespace predastore
