#include <gtest/gtest.h>

#include "lifecycle/lifecycle_xml.h"
#include "replication/rules/rules.h"
#include "s3/xml_requests.h"
#include "s3wire/object_lock.h"

namespace predastore::s3 {
namespace {

template <class T>
std::string xml_problem(const S3Result<T>& parsed) {
  if (parsed || parsed.error().code != S3Code::MalformedXML) return "not malformed";
  return parsed.error().message.substr(malformed_xml("").message.size());
}

TEST(MalformedXml, names_the_element_that_violates_the_schema) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"{}", "expected a well-formed element LegalHold"},
      {"<Hold/>", "Hold is not allowed here; expected LegalHold"},
      {"<LegalHold/>", "LegalHold must contain Status"},
      {"<LegalHold><State/>", "LegalHold/State is not allowed here"},
      {"<LegalHold><" + std::string(999, 'a') + "/>", "LegalHold/... is not allowed here"},
      {"<LegalHold><Status/><Status/>", "LegalHold/Status occurs too often; the limit is 1"},
      {"<LegalHold><Status>&</Status>", "LegalHold/Status has a syntax error"},
      {"<LegalHold><Status/></LegalHold>x", "the document continues after its root element"},
      {"<LegalHold><Status>on</Status></LegalHold>", "Status must be ON or OFF"}};
  for (const auto& [document, problem] : cases)
    EXPECT_EQ(xml_problem(parse_legal_hold(document)), problem);
}

TEST(MalformedXml, names_the_element_in_streamed_documents) {
  EXPECT_EQ(xml_problem(parse_delete("<Delete><Object><Size/>")),
            "Delete/Object must not contain Size");
  EXPECT_EQ(xml_problem(parse_complete("<CompleteMultipartUpload><Part/>")),
            "Part must contain PartNumber and ETag");
  EXPECT_EQ(xml_problem(parse_tagging_document("<Tagging/>", 1)), "Tagging must contain TagSet");
  EXPECT_EQ(xml_problem(parse_tagging_document("<Tagging><TagSet><Tag><Name/>", 1)),
            "Tagging/TagSet/Tag/Name is not allowed here");
}

TEST(MalformedXml, names_a_misspelled_status_of_a_rule) {
  const auto replicated = replication::parse_configuration(
      "<ReplicationConfiguration><Rule><Status>enabled</Status>"
      "<Destination><Bucket/></Destination></Rule></ReplicationConfiguration>");
  EXPECT_EQ(xml_problem(replicated), "Rule/Status must be Enabled or Disabled");
  const auto expired = parse_lifecycle(
      "<LifecycleConfiguration><Rule><Status>enabled</Status></Rule></LifecycleConfiguration>");
  EXPECT_EQ(xml_problem(expired), "Rule/Status must be Enabled or Disabled");
}

}  // namespace
}  // namespace predastore::s3
