#include <gtest/gtest.h>

#include "base/text.h"
#include "s3/forms/form_decoder.h"
#include "s3/forms/post_policy.h"

namespace predastore::s3 {
namespace {

struct Form {
  std::string code;  // of the refusal
  std::vector<std::pair<std::string, std::string>> fields;
  std::string file_name;
  std::string file;
  bool has_ended = false;
};

// As the form comes in pieces of that size.
Form decode(std::string_view body, std::size_t piece_size) {
  FormDecoder decoder{"xYz"};
  Form form;
  bool is_file = false;
  while (!decoder.has_ended()) {
    const std::string_view piece = body.substr(0, piece_size);
    if (is_file ? decoder.needs_piece() : true) {
      if (piece.empty()) break;
      body.remove_prefix(piece.size());
      if (is_file) {
        decoder.add_piece(Buffer::copy_of(piece));
      } else {
        const auto begun = decoder.read_fields(Buffer::copy_of(piece));
        if (!begun) {
          form.code = begun.error().name();
          return form;
        }
        is_file = *begun;
      }
    }
    if (is_file) form.file += decoder.next_of_file().text();
  }
  for (const FormField& field : decoder.fields()) form.fields.emplace_back(field.name, field.value);
  form.file_name = decoder.file_name();
  form.has_ended = decoder.has_ended();
  return form;
}

std::string part(const std::string& disposition, const std::string& value) {
  return "--xYz\r\nContent-Disposition: form-data; " + disposition + "\r\n\r\n" + value + "\r\n";
}

TEST(FormDecoder, reads_fields_and_one_file_whatever_the_pieces_are) {
  // Much of the file looks like the end of it.
  const std::string file = "\r\n--xYa\r\r\n--xY\r\n\r\n--x\r\n-\r";
  const std::string body = part("name=\"Key\"", "a\r\nb") + part("name=\"empty\"", "") +
                           part("name=\"file\"; filename=\"C:\\dir\\a\\\"b.txt\"", file) +
                           part("name=\"later\"", "ignored") + "--xYz--\r\n";
  for (const std::size_t size : {1UL, 2UL, 3UL, 7UL, 64UL, 10'000UL}) {
    const Form form = decode(body, size);
    EXPECT_EQ(form.code, "");
    EXPECT_TRUE(form.has_ended);
    EXPECT_EQ(form.fields,
              (std::vector<std::pair<std::string, std::string>>{{"key", "a\r\nb"}, {"empty", ""}}));
    EXPECT_EQ(form.file_name, "C:\\dir\\a\"b.txt");
    EXPECT_EQ(form.file, file) << size;
  }
  EXPECT_EQ(decode(part("name=file", "") + "--xYz--", 5).file, "");
  EXPECT_FALSE(decode(part("name=file", "cut off"), 5).has_ended);
}

TEST(FormDecoder, refuses_forms_that_are_none) {
  EXPECT_EQ(decode(std::string(kFormFieldsMaxBytes, '-'), 4096).code,
            "MaxPostPreDataLengthExceededError");
  EXPECT_EQ(decode("--xYz\r\n\r\nno header\r\n--xYz--", 100).code, "MalformedPOSTRequest");
  EXPECT_EQ(decode("--xYz\r\nContent-Type: a\r\n\r\nx\r\n--xYz--", 100).code,
            "MalformedPOSTRequest");
  EXPECT_EQ(decode(part("name=\"key\"", "a") + "--xYz--\r\n", 100).code,
            "IncorrectNumberOfFilesInPostRequest");
  EXPECT_EQ(
      decode(part("name=a", std::string(kFormFieldsMaxBytes, 'x')) + part("name=file", "f"), 4096)
          .code,
      "MaxPostPreDataLengthExceededError");
}

TEST(FormDecoder, ignores_a_preamble) {
  for (const char* preamble : {"\r\n", "text\r\n--other\r\n"}) {
    for (const std::size_t size : {1UL, 1000UL})
      EXPECT_EQ(decode(preamble + part("name=file", "data") + "--xYz--", size).file, "data");
  }
}

TEST(FormDecoder, finds_the_boundary) {
  EXPECT_EQ(form_boundary("multipart/form-data; boundary=abc"), "abc");
  EXPECT_EQ(form_boundary("Multipart/Form-Data; charset=utf-8; boundary=\"a b\""), "a b");
  EXPECT_EQ(form_boundary("multipart/form-data"), std::nullopt);
  EXPECT_EQ(form_boundary("application/x-www-form-urlencoded; boundary=a"), std::nullopt);
}

class PostPolicy : public ::testing::Test {
 protected:
  std::string outcome(const std::string& conditions, std::vector<FormField> fields,
                      const std::string& expiration = "2030-01-01T00:00:00.000Z") {
    return outcome_of("{\"expiration\": \"" + expiration +
                          "\", \"conditions\": [{\"bucket\": \"b\"}" + conditions + "]}",
                      std::move(fields));
  }
  std::string outcome_of(const std::string& policy, std::vector<FormField> fields) {
    fields.push_back({"policy", "x"});
    const auto checked = check_policy(to_base64(as_bytes(policy)), fields, "b", now_);
    if (!checked) return std::string(checked.error().name());
    sizes_ = *checked;
    return "good";
  }

  const WallTime now_{std::chrono::sys_days{std::chrono::year{2029} / 12 / 31}};
  FileSizes sizes_;
};

TEST_F(PostPolicy, checks_every_condition) {
  EXPECT_EQ(outcome("", {}), "good");
  EXPECT_EQ(outcome(",{\"KEY\": \"a\"}", {{"key", "a"}}), "good");
  EXPECT_EQ(outcome(",{\"key\": \"A\"}", {{"key", "a"}}), "AccessDenied");
  EXPECT_EQ(outcome(",[\"eq\", \"$key\", \"a\"]", {{"key", "a"}}), "good");
  EXPECT_EQ(outcome(",[\"eq\", \"\\$key\", \"a\"]", {{"key", "a"}}), "good");
  EXPECT_EQ(outcome(",[\"starts-with\", \"$key\", \"user/\"]", {{"key", "user/x"}}), "good");
  EXPECT_EQ(outcome(",[\"starts-with\", \"$key\", \"user/\"]", {{"key", "other"}}), "AccessDenied");
  EXPECT_EQ(outcome(",[\"starts-with\", \"$content-type\", \"image/\"]",
                    {{"content-type", "image/png, text/html"}}),
            "AccessDenied");
  EXPECT_EQ(outcome(",{\"acl\": \"private\"}", {}), "AccessDenied");
  EXPECT_EQ(outcome("", {{"key", "a"}}), "AccessDenied");  // has no condition
  EXPECT_EQ(outcome("", {{"x-ignore-this", "a"}, {"x-amz-signature", "s"}}), "good");
}

TEST_F(PostPolicy, bounds_time_and_size) {
  EXPECT_EQ(outcome("", {}, "2029-12-30T23:59:59Z"), "AccessDenied");
  EXPECT_EQ(outcome("", {}, "tomorrow"), "InvalidPolicyDocument");
  EXPECT_EQ(outcome(",[\"content-length-range\", 10, \"20\"]", {}), "good");
  EXPECT_EQ(sizes_.min, 10u);
  EXPECT_EQ(sizes_.max, 20u);
  EXPECT_EQ(outcome(",[\"content-length-range\", -1, 20]", {}), "InvalidPolicyDocument");
}

TEST_F(PostPolicy, that_is_none_is_refused) {
  for (const char* policy :
       {"", "[]", "{}", "{\"expiration\": \"2030-01-01T00:00:00Z\"}",
        "{\"expiration\": \"2030-01-01T00:00:00Z\", \"conditions\": []",
        "{\"expiration\": \"2030-01-01T00:00:00Z\", \"conditions\": {}}",
        "{\"expiration\": \"2030-01-01T00:00:00Z\", \"conditions\": [], \"more\": 1}",
        "{\"expiration\": \"2030-01-01T00:00:00Z\", \"conditions\": [[\"eq\", \"key\", \"a\"]]}",
        "{\"expiration\": \"2030-01-01T00:00:00Z\", \"conditions\": [[\"ne\", \"$key\", \"a\"]]}",
        "{\"expiration\": \"2030-01-01T00:00:00Z\", \"conditions\": [{}]}",
        "{\"expiration\": \"2030-01-01T00:00:00Z\", \"conditions\": [{\"key\": 1}]}"})
    EXPECT_EQ(outcome_of(policy, {}), "InvalidPolicyDocument") << policy;
  EXPECT_EQ(outcome_of("{\"expiration\": \"2030-01-01T00:00:00Z\", \"conditions\": []}", {}),
            "AccessDenied");  // of any bucket
  EXPECT_EQ(check_policy("no base64", {}, "b", now_).error().code, S3Code::InvalidPolicyDocument);
}

}  // namespace
}  // namespace predastore::s3
