#include <algorithm>

#include "base/text.h"
#include "config/config.h"

namespace predastore::node {

std::optional<std::string> did_you_mean(std::string_view word,
                                        const std::vector<std::string>& known) {
  std::optional<std::string> best;
  std::size_t best_distance = std::max<std::size_t>(2, word.size() / 3) + 1;
  for (const std::string& candidate : known) {
    const bool begins_alike = word.size() >= 3 && candidate.compare(0, 3, word.substr(0, 3)) == 0;
    const std::size_t distance = edit_distance(word, candidate) - (begins_alike ? 1 : 0);
    if (distance >= best_distance) continue;
    best_distance = distance;
    best = candidate;
  }
  return best;
}

}  // namespace predastore::node
