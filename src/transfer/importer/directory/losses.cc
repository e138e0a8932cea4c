#include "importer/directory/losses.h"

#include <fmt/format.h>

#include "digest/hash.h"

namespace predastore::importer {
namespace {

constexpr std::size_t kLossExamplesMax = 20;

std::uint64_t digest_of_loss(const std::string& text) {
  std::uint64_t value = 0;
  for (const char byte : digest::sha256(text)) value = value << 8 | static_cast<std::uint8_t>(byte);
  return value;
}

// Omits the numbers, names and paths in which versions with the same cause differ.
std::string cause_of_loss(const std::string& detail) {
  std::string cause = detail.substr(0, detail.find_first_of("(\"'"));
  std::erase_if(cause, [](char c) { return c >= '0' && c <= '9'; });
  return cause;
}

}  // namespace

void Losses::add(const std::string& subject, const std::string& detail) {
  ++count_;
  digest_ += digest_of_loss(subject + '\n' + detail);
  details_.emplace(subject, detail);
}

void Losses::add_version(const std::string& bucket, const std::string& key, const std::string& id,
                         const std::string& detail) {
  std::string subject = fmt::format("{:?}", bucket + "/" + key);
  if (!id.empty() && id != "null" && id != "unknown") subject += ", version " + id;
  const std::string cause = cause_of_loss(detail);
  ++count_;
  digest_ += digest_of_loss(subject + '\n' + cause);
  Group& group = groups_[{bucket, cause}];
  if (++group.count <= kLossExamplesMax) group.examples.push_back(subject + ": " + detail);
}

std::vector<std::string> Losses::lines() const {
  std::vector<std::string> all;
  all.reserve(details_.size());
  for (const auto& [subject, detail] : details_)
    all.push_back(fmt::format("{}: {}", subject, detail));
  for (const auto& [name, group] : groups_) {
    all.insert(all.end(), group.examples.begin(), group.examples.end());
    if (group.count > kLossExamplesMax)
      all.push_back(fmt::format("and {} more versions in bucket {} with the same cause",
                                group.count - kLossExamplesMax, name.first));
  }
  return all;
}

}  // namespace predastore::importer
