#include "cli/terminal.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "cli/cluster/admin_call.h"

namespace predastore::cli {
namespace {

TEST(Terminal, escape_codes_and_new_lines_of_names_are_shown_and_not_obeyed) {
  EXPECT_EQ(printable("photo\x1b[2K\rstate      idle\n"), "photo\\x1b[2K\\x0dstate      idle\\x0a");
  EXPECT_EQ(printable("a\xc2\x9b"
                      "31m"),
            "a\\u{9b}31m");                                         // CSI in one character
  EXPECT_EQ(printable("gpj\xe2\x80\xae.exe"), "gpj\\u{202e}.exe");  // turns the text round
  EXPECT_EQ(printable("\x9b\xff"
                      "a"),
            "\\x9b\\xffa");
  EXPECT_EQ(printable("Größe 大きさ 🙂"), "Größe 大きさ 🙂");
  EXPECT_EQ(printable_lines("two\nlines\x07"), "two\nlines\\x07");
}

TEST(Terminal, json_means_what_it_meant) {
  const std::string name = "a\x7f\xc2\x9b\xe2\x80\xae\xf3\xa0\x80\x81 \x1b[1m ö";
  boost::json::object object;
  object["name"] = name;
  const std::string shown = printable_json(boost::json::serialize(object) + "\n");
  EXPECT_EQ(printable_lines(shown), shown);
  const boost::json::value again = boost::json::parse(shown);
  EXPECT_EQ(std::string_view{again.at("name").as_string()}, name);
}

TEST(Terminal, fields_of_answers_are_printable) {
  boost::json::object object;
  object["error"] = "x\x1b]0;title\x07";
  EXPECT_EQ(decode_response<api::ErrorBody>(boost::json::serialize(object)).error,
            "x\\x1b]0;title\\x07");
}

}  // namespace
}  // namespace predastore::cli
