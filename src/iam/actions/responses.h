#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "iam/call.h"

namespace predastore::iam {

// "User", "Group", "Role", "Policy" or "OpenIDConnectProvider".
std::string element_name(Entity::Kind kind);
// IAM returns policy documents percent-encoded.
std::string encode_document(std::string_view document);

// <User>...</User> and so on.
void write_entity(Call& call, const Entity& entity);
void write_tag(s3::XmlWriter& xml, const pb::NamedText& tag);
void write_tags(s3::XmlWriter& xml, const access::NamedTexts& tags);

// Applies Marker and MaxItems to items with these unique sort keys, and writes IsTruncated and the
// next Marker. Returns the indexes of the page's items, in order.
Result<std::vector<std::size_t>> paginate(Call& call, const std::vector<std::string>& keys);
// The same for records, which are also filtered by PathPrefix.
Result<std::vector<const Record*>> paginate(Call& call, std::vector<const Record*> records);
Result<std::vector<const pb::NamedText*>> paginate(Call& call, const access::NamedTexts& texts);
// One page of entities as the members of `element`.
Result<void> write_entities(Call& call, std::string_view element,
                            std::vector<const Record*> records);

std::vector<const Record*> records_of(const Call& call, const access::Strings& ids);

}  // namespace predastore::iam
