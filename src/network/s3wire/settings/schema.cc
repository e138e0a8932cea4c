#include "s3wire/settings/schema.h"

#include <algorithm>
#include <utility>

#include "s3wire/xml_reader.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

using Event = XmlReader::Event;

// The element has just been opened. Its depth is that of the rules, which are finite.
S3Result<void> read_element(XmlReader& reader, const ElementRule& rule, Element& into) {
  into.name = rule.name;
  std::vector<std::size_t> counts(rule.children.size());
  while (true) {
    const Event event = reader.next();
    if (event == Event::end) break;
    if (event != Event::start) return reader.error();
    const auto known = std::ranges::find(rule.children, reader.name(), &ElementRule::name);
    if (known == rule.children.end()) return reader.error();
    std::size_t& count = counts[static_cast<std::size_t>(known - rule.children.begin())];
    if (++count > known->count_max)
      return reader.error("occurs too often; the limit is " + std::to_string(known->count_max));
    PREDA_CHECK(read_element(reader, *known, into.children.emplace_back()));
  }
  if (rule.children.empty())
    into.text = reader.text();
  else
    into.has_stray_text = reader.text().find_first_not_of(" \t\r\n") != std::string::npos;
  for (std::size_t i = 0; i < counts.size(); ++i) {
    if (counts[i] < rule.children[i].count_min)
      return malformed_xml(into.name + " must contain " + std::string{rule.children[i].name});
  }
  return {};
}

void write_content(XmlWriter& xml, const Element& element) {
  if (element.children.empty()) xml.text(element.text);
  for (const Element& child : element.children) {
    xml.open(child.name);
    write_content(xml, child);
    xml.close();
  }
}

}  // namespace

const Element* Element::find(std::string_view child) const {
  const auto at = std::ranges::find(children, child, &Element::name);
  return at == children.end() ? nullptr : &*at;
}

std::string_view Element::text_of(std::string_view child) const {
  const Element* found = find(child);
  return found == nullptr ? std::string_view{} : std::string_view{found->text};
}

S3Result<Element> parse_by(const ElementRule& root, std::string_view document) {
  XmlReader reader{document};
  Element element;
  PREDA_CHECK(reader.enter(root.name));
  PREDA_CHECK(read_element(reader, root, element));
  if (reader.next() != Event::finished) return reader.error();
  return element;
}

std::string to_xml(const Element& root) {
  XmlWriter xml;
  xml.open_root(root.name);
  write_content(xml, root);
  xml.close();
  return std::move(xml).take();
}

}  // namespace predastore::s3
