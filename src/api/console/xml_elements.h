#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "s3wire/xml_reader.h"

// Reads the responses of the node's own S3 gateway and STS.
namespace predastore::console {

// The texts of all elements with this name.
inline std::vector<std::string> element_texts(std::string_view xml, std::string_view name) {
  using Event = s3::XmlReader::Event;
  std::vector<std::string> texts;
  s3::XmlReader reader{xml};
  for (Event event = reader.next(); event == Event::start || event == Event::end;
       event = reader.next()) {
    if (event == Event::end && reader.name() == name) texts.push_back(reader.text());
  }
  return texts;
}

// The first of them; empty if there is none.
inline std::string element_text(std::string_view xml, std::string_view name) {
  const std::vector<std::string> texts = element_texts(xml, name);
  return texts.empty() ? std::string{} : texts.front();
}

}  // namespace predastore::console
