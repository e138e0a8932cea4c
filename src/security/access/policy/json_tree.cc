#include "access/policy/json_tree.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/basic_parser_impl.hpp>
#include <set>
#include <utility>

#include "base/json/codec.h"
#include "base/reason.h"

namespace predastore::access::policy {
namespace {

constexpr std::size_t kDepthMax = 8;

// The handler of boost::json::basic_parser. The parser reports no offsets, so the handler follows
// the already validated tokens through the text.
class TreeBuilder {
 public:
  using Code = boost::system::error_code;
  using Text = boost::json::string_view;
  static constexpr std::size_t max_object_size = SIZE_MAX;
  static constexpr std::size_t max_array_size = SIZE_MAX;
  static constexpr std::size_t max_key_size = SIZE_MAX;
  static constexpr std::size_t max_string_size = SIZE_MAX;

  explicit TreeBuilder(std::string_view text) : text_(text), open_(1) {}

  JsonNode take_root() { return std::move(open_[0].children[0]); }

  Position advance_to(std::size_t offset) {
    for (; offset_ < std::min(offset, text_.size()); ++offset_) {
      const auto byte = static_cast<unsigned char>(text_[offset_]);
      if (byte == '\n') at_ = Position{at_.line + 1, 0};
      if ((byte & 0xc0U) != 0x80U) ++at_.column;
    }
    return at_;
  }

  bool on_document_begin(Code&) { return true; }
  bool on_document_end(Code&) { return true; }
  bool on_object_begin(Code&) { return push(JsonNode::Type::object); }
  bool on_object_end(std::size_t, Code&) { return pop(); }
  bool on_array_begin(Code&) { return push(JsonNode::Type::array); }
  bool on_array_end(std::size_t, Code&) { return pop(); }
  bool on_key_part(Text part, std::size_t, Code&) { return append(next_.name, part); }
  bool on_key(Text part, std::size_t, Code&) {
    next_.name_at = next_token().first;
    return append(next_.name, part);
  }
  bool on_string_part(Text part, std::size_t, Code&) { return append(next_.text, part); }
  bool on_string(Text part, std::size_t, Code&) {
    return append(next_.text, part) && scalar(JsonNode::Type::string);
  }
  bool on_number_part(Text, Code&) { return true; }
  bool on_int64(std::int64_t, Text, Code&) { return scalar(JsonNode::Type::literal); }
  bool on_uint64(std::uint64_t, Text, Code&) { return scalar(JsonNode::Type::literal); }
  bool on_double(double, Text, Code&) { return scalar(JsonNode::Type::literal); }
  bool on_bool(bool, Code&) { return scalar(JsonNode::Type::literal); }
  bool on_null(Code&) { return scalar(JsonNode::Type::null); }
  bool on_comment_part(Text, Code&) { return true; }
  bool on_comment(Text, Code&) { return true; }

 private:
  static bool append(std::string& to, Text part) {
    to.append(part.data(), part.size());
    return true;
  }

  std::pair<Position, std::string_view> next_token() {
    constexpr std::string_view kBetween = " \t\r\n,:]}";
    const Position start = advance_to(text_.find_first_not_of(kBetween, offset_));
    const std::string_view rest = text_.substr(offset_);
    std::size_t size = 1;
    if (rest.starts_with('"')) {
      while (size < rest.size() && rest[size] != '"') size += rest[size] == '\\' ? 2U : 1U;
      ++size;
    } else if (!rest.starts_with('{') && !rest.starts_with('[')) {
      size = std::min(rest.find_first_of(kBetween), rest.size());
    }
    advance_to(offset_ + size);
    return {start, rest.substr(0, size)};
  }

  bool push(JsonNode::Type type) {
    const auto [at, token] = next_token();
    next_.type = type;
    next_.at = at;
    if (type == JsonNode::Type::literal) next_.text = token;
    open_.push_back(std::exchange(next_, JsonNode{}));
    return true;
  }

  bool pop() {
    open_[open_.size() - 2].children.push_back(std::move(open_.back()));
    open_.pop_back();
    return true;
  }

  bool scalar(JsonNode::Type type) { return push(type) && pop(); }

  std::string_view text_;
  std::size_t offset_ = 0;
  Position at_;
  JsonNode next_;
  std::vector<JsonNode> open_;  // the first one only receives the root
};

Result<void> reject_duplicates(const JsonNode& node) {
  std::set<std::string_view> names;
  for (const JsonNode& child : node.children) {
    if (node.type == JsonNode::Type::object && !names.insert(child.name).second)
      return child.name_at.error(fmt::format("duplicate name {:?}", child.name));
    PREDA_CHECK(reject_duplicates(child));
  }
  return {};
}

}  // namespace

Error Position::error(std::string_view message) const {
  return make_error(Reason::policy_syntax, fmt::format("{}, column {}: {}", line, column, message));
}

const JsonNode* JsonNode::find(std::string_view member) const {
  const auto found = std::ranges::find(children, member, &JsonNode::name);
  return found == children.end() ? nullptr : &*found;
}

Result<JsonNode> parse_json_tree(std::string_view text) {
  boost::json::parse_options options;
  options.max_depth = kDepthMax;
  boost::json::basic_parser<TreeBuilder> parser{options, text};
  boost::system::error_code code;
  const std::size_t used = parser.write_some(false, text.data(), text.size(), code);
  if (!code && used < text.size()) code = boost::json::error::extra_data;
  if (code) return TreeBuilder{text}.advance_to(used).error("invalid JSON: " + code.message());
  JsonNode root = parser.handler().take_root();
  PREDA_CHECK(reject_duplicates(root));
  return root;
}

std::string json_text(const JsonNode& node) {
  if (node.type == JsonNode::Type::string) return encode_json(node.text);
  if (node.type == JsonNode::Type::literal) return node.text;
  if (node.type == JsonNode::Type::null) return "null";
  const bool is_object = node.type == JsonNode::Type::object;
  std::string items;
  for (const JsonNode& child : node.children) {
    if (!items.empty()) items += ',';
    if (is_object) items += encode_json(child.name) + ':';
    items += json_text(child);
  }
  return is_object ? fmt::format("{{{}}}", items) : fmt::format("[{}]", items);
}

}  // namespace predastore::access::policy
