#include <algorithm>
#include <array>
#include <cstddef>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "s3/testing/gateway_fixture.h"

// Property: every mutation of a signed request is either rejected or has the same effect.
namespace predastore::s3 {
namespace {

enum class Signing { v2_header, v2_url, v4_header, v4_url };

// A request whose query and headers can be edited alike. Query values are decoded.
struct EditableRequest {
  std::string method;
  std::string path;
  std::vector<http::Header> query{};
  std::vector<http::Header> headers{};
  std::string body{};

  http::RequestHead head() const {
    http::RequestHead result{method, path, 1, {{"Host", "127.0.0.1"}}};
    char separator = '?';
    for (const auto& [name, value] : query)
      result.target +=
          std::exchange(separator, '&') + encode_uri(name, false) + "=" + encode_uri(value, false);
    for (const auto& [name, value] : headers) result.headers.add(name, value);
    return result;
  }
};

enum class Mutation {
  erase,
  replace,
  prepend,
  append,
  split,
  shift_colon,
  absorb_line,
  absorb_parameter,
  move,
  shadow,
  change_case,
  count
};

// Edits `fields[index]`. `other` is the query if `fields` are the headers, and vice versa.
void mutate_field(Mutation mutation, std::vector<http::Header>& fields, std::size_t index,
                  std::vector<http::Header>& other) {
  const auto at = fields.begin() + static_cast<std::ptrdiff_t>(index);
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the mutations invalidate `at`
  const http::Header field = *at;
  http::Header forged{field.name, "bucket/private"};
  forged.name[0] = static_cast<char>(forged.name[0] ^ 0x20);  // the other letter case
  const std::size_t comma = field.value.find(',');
  const std::size_t colon = field.value.find(':');
  switch (mutation) {
    case Mutation::erase: fields.erase(at); break;
    case Mutation::replace: at->value = forged.value; break;
    case Mutation::prepend: fields.insert(fields.begin(), forged); break;
    case Mutation::append: fields.push_back(forged); break;
    case Mutation::split:
      if (comma == std::string::npos) break;
      at->value.resize(comma);
      fields.push_back({field.name, field.value.substr(comma + 1)});
      break;
    case Mutation::shift_colon:
      if (colon == std::string::npos) break;
      *at = {field.name + ":" + field.value.substr(0, colon), field.value.substr(colon + 1)};
      break;
    case Mutation::absorb_line:
    case Mutation::absorb_parameter:
      if (index == 0) break;
      fields[index - 1].value +=
          mutation == Mutation::absorb_line ? "\n" + field.name + ":" : "&" + field.name + "=";
      fields[index - 1].value += field.value;
      fields.erase(at);
      break;
    case Mutation::move:
      other.push_back(field);
      fields.erase(at);
      break;
    case Mutation::shadow: other.insert(other.begin(), forged); break;
    case Mutation::change_case: at->name = forged.name; break;
    case Mutation::count: break;
  }
}

constexpr auto kMutationCount = static_cast<std::size_t>(Mutation::count);

std::size_t mutation_count(const EditableRequest& request) {
  return (request.query.size() + request.headers.size()) * kMutationCount;
}

EditableRequest mutated(EditableRequest request, std::size_t number) {
  const auto mutation = static_cast<Mutation>(number % kMutationCount);
  const std::size_t index = number / kMutationCount;
  if (index < request.query.size())
    mutate_field(mutation, request.query, index, request.headers);
  else
    mutate_field(mutation, request.headers, index - request.query.size(), request.query);
  return request;
}

class SignedMutations : public testing::GatewayTest, public ::testing::WithParamInterface<Signing> {
 protected:
  void SetUp() override {
    GatewayTest::SetUp();
    make_bucket();
    for (const std::string key : {"private", "private,shared"}) put("/bucket/" + key, key);
  }
  static bool is_url() { return GetParam() == Signing::v2_url || GetParam() == Signing::v4_url; }
  static bool is_v2() { return GetParam() == Signing::v2_url || GetParam() == Signing::v2_header; }

  EditableRequest with_signature(EditableRequest request) {
    if (is_url()) {
      for (http::Header& header : request.headers) request.query.push_back(std::move(header));
      request.headers.clear();
    }
    http::RequestHead head = request.head();
    const WallTime now = host_.loop.clock().wall_now();
    if (is_v2())
      testing::sign_v2(head, key_, now, is_url());
    else if (is_url())
      testing::presign(head, key_, now, 900);
    else
      testing::sign(head, request.body, key_, now);
    head.headers.remove("host");
    request.headers = head.headers.entries();
    request.query.clear();
    const Query query = *Query::parse(head.query());
    for (const auto& [name, value] : query.parameters()) request.query.push_back({name, value});
    return request;
  }

  // The operation, its response and what it stored; empty if the request was rejected.
  std::string effect_of(const EditableRequest& request) {
    const testing::Answer response = send_as_it_is(request.head(), request.body);
    wait_for_reports();
    const auto stored = run_until_done(host_.loop, objects_->head("bucket", "target"));
    if (!stored && (response.status == 400 || response.status == 403)) return {};
    std::string effect =
        std::string(reports_.back().operation) + " " + std::to_string(response.status);
    for (const char* name : {"etag", "content-type", "content-disposition"})
      effect += " " + response.header(name);
    if (!stored) return effect;
    for (const auto& fields : {stored->headers, stored->user_metadata}) {
      for (const auto& [name, value] : fields) effect += " " + name + "=" + value;
    }
    EXPECT_EQ(send("DELETE", "/bucket/target").status, 204U);
    return effect + " " + stored->etag + " " + to_hex(as_bytes(stored->checksum.value));
  }

  // Tries every single mutation, seeded pairs of them, and every sub-resource.
  void check_mutations(const EditableRequest& plain, bool is_valid = true) {
    const EditableRequest original = with_signature(plain);
    const std::string expected = effect_of(original);
    ASSERT_EQ(expected.find(" 200 ") != std::string::npos, is_valid) << expected;
    std::vector<EditableRequest> mutants;
    std::mt19937 random{1};
    for (std::size_t i = 0; i < mutation_count(original); ++i) {
      const EditableRequest first = mutated(original, i);
      mutants.push_back(first);
      mutants.push_back(mutated(first, random() % mutation_count(first)));
    }
    for (const OperationInfo& info : operation_table()) {
      if (GetParam() == Signing::v2_header) break;  // may leave newer sub-resources unsigned
      const bool is_sub_resource = !info.selector.empty() && info.name != "ListObjectsV2";
      if (!is_sub_resource || info.method != original.method) continue;
      mutants.emplace_back(original).query.push_back({std::string(info.selector), ""});
    }
    for (const EditableRequest& mutant : mutants) {
      const auto text = http::format_request_head(mutant.head());
      if (!text) continue;  // HTTP cannot carry it
      // Version 2 does not sign the standard header that shares its name with this parameter.
      if (mutant.head().headers.find("expires") != nullptr) continue;
      const std::string effect = effect_of(mutant);
      if (effect.empty()) continue;
      ASSERT_EQ(effect, expected) << *text;
    }
  }
};

TEST_P(SignedMutations, an_upload_keeps_its_metadata) {
  EditableRequest request{"PUT", "/bucket/target"};
  request.headers = {{"x-amz-meta-owner", "urn:alice,bob"},
                     {"x-amz-storage-class", "STANDARD_IA"},
                     {"x-amz-tagging", "scanned=no"}};
  if (is_v2()) request.headers.push_back({"content-type", "text/html,image/png"});
  request.body = "data";
  check_mutations(request);
}

TEST_P(SignedMutations, a_copy_keeps_its_source) {
  EditableRequest request{"PUT", "/bucket/target"};
  request.headers = {{"x-amz-a", "1"}, {"x-amz-copy-source", "bucket/private,shared"}};
  check_mutations(request);
}

TEST_P(SignedMutations, a_download_keeps_its_response_headers) {
  EditableRequest request{"GET", "/bucket/private"};
  request.query = {{"response-content-disposition", "attachment; filename=Q&A"},
                   {"response-content-type", "text/plain"}};
  check_mutations(request);
}

TEST_P(SignedMutations, a_listing_reads_no_setting) { check_mutations({"GET", "/bucket"}); }

INSTANTIATE_TEST_SUITE_P(All, SignedMutations,
                         ::testing::Values(Signing::v2_header, Signing::v2_url, Signing::v4_header,
                                           Signing::v4_url));

using SignedDigests = SignedMutations;

TEST_P(SignedDigests, another_body_is_never_stored) {
  EditableRequest request{"PUT", "/bucket/target"};
  const std::array<http::Header, 3> digests{
      {{"content-md5", to_base64(as_bytes(digest::md5("approved")))},
       {"x-amz-checksum-sha256", to_base64(as_bytes(digest::sha256("approved")))},
       {"x-amz-content-sha256", testing::sha256_hex("approved")}}};
  for (const http::Header& header : digests) {
    request.headers = {header};
    request.body = "approved";
    EXPECT_NE(effect_of(with_signature(request)), "") << header.name;
    request.body = "other";
    check_mutations(request, false);
  }
}

INSTANTIATE_TEST_SUITE_P(Version2, SignedDigests,
                         ::testing::Values(Signing::v2_header, Signing::v2_url));

}  // namespace
}  // namespace predastore::s3
