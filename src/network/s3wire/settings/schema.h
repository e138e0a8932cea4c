#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "s3wire/error_table.h"

namespace predastore::s3 {

// One element of a document and what is in it: text, or other elements.
struct Element {
  std::string name;
  std::string text;
  std::vector<Element> children;
  bool has_stray_text = false;  // it may hold only elements, but ends with text

  const Element* find(std::string_view child) const;       // the first; null when there is none
  std::string_view text_of(std::string_view child) const;  // empty when there is none
};

// What a document may consist of.
struct ElementRule {
  static constexpr std::size_t kAny = static_cast<std::size_t>(-1);

  std::string_view name;
  std::size_t count_min = 0;
  std::size_t count_max = 1;
  std::span<const ElementRule> children{};  // none: it holds text
};

// MalformedXML for everything that the rule does not have.
S3Result<Element> parse_by(const ElementRule& root, std::string_view document);
// In S3's namespace.
std::string to_xml(const Element& root);

}  // namespace predastore::s3
