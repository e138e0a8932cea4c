#include "events/delivery/brokers/nats_frame.h"

#include <algorithm>
#include <array>
#include <vector>

#include "base/parse.h"

namespace predastore::notify {
namespace {

constexpr std::size_t kNatsFrameMaxBytes = std::size_t{1} << 20;
// In the order of NatsFrame::Kind.
constexpr auto kNatsVerbs =
    std::to_array<std::string_view>({"INFO", "PING", "PONG", "+OK", "-ERR", "MSG"});

Error not_nats() {
  return make_error(ErrorCode::Unavailable, "the server's response is not valid NATS protocol");
}

std::string_view take_nats_word(std::string_view& line) {
  const std::string_view word = line.substr(0, line.find_first_of(" \t"));
  line = strip(line.substr(word.size()));
  return word;
}

}  // namespace

Result<std::optional<NatsFrame>> take_nats_frame(std::string& input) {
  std::size_t end = input.find("\r\n");
  if (std::min(end, input.size()) > kNatsFrameMaxBytes) return not_nats();
  if (end == std::string::npos) return std::optional<NatsFrame>{};
  std::string_view line{input.data(), end};
  const std::string_view verb = take_nats_word(line);
  const bool has_headers = verb == "HMSG";
  const auto known = std::ranges::find(kNatsVerbs, has_headers ? "MSG" : verb);
  if (known == kNatsVerbs.end()) return not_nats();
  NatsFrame frame{.kind = static_cast<NatsFrame::Kind>(known - kNatsVerbs.begin()),
                  .body = std::string{line}};
  if (frame.kind == NatsFrame::Kind::message) {
    std::vector<std::string_view> words;
    while (!line.empty()) words.push_back(take_nats_word(line));
    if (words.size() < (has_headers ? 4U : 3U)) return not_nats();
    const auto size = parse_integer<std::size_t>(words.back());
    const auto header_size =
        parse_integer<std::size_t>(has_headers ? words[words.size() - 2] : "0");
    if (!size || !header_size || *header_size > *size || *size > kNatsFrameMaxBytes)
      return not_nats();
    const std::size_t start = end + 2;
    end = start + *size;
    if (input.size() < end + 2) return std::optional<NatsFrame>{};
    if (input.compare(end, 2, "\r\n") != 0) return not_nats();
    frame.subject = words.front();
    frame.headers = input.substr(start, *header_size);
    frame.body = input.substr(start + *header_size, *size - *header_size);
  }
  input.erase(0, end + 2);
  return std::optional{std::move(frame)};
}

}  // namespace predastore::notify
