#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace predastore::importer {

// Precedes the cause if the omitted version is the newest of several.
inline constexpr const char* kOlderVersionWarning =
    "it is the current version, so clients may get an OLDER one instead; ";

// What a conversion loses, in the form in which the operator sees and accepts it.
class Losses {
 public:
  // A setting, an identity or a bucket. Each one is shown.
  void add(const std::string& subject, const std::string& detail);
  // Of a bucket's versions with the same cause, the first are shown, and the others are counted.
  void add_version(const std::string& bucket, const std::string& key, const std::string& id,
                   const std::string& detail);

  std::uint64_t count() const { return count_; }
  bool has_subject(const std::string& subject) const { return details_.contains(subject); }
  std::vector<std::string> lines() const;
  // Covers every loss, in any order. The sum of two digests covers both lists.
  std::uint64_t digest() const { return digest_; }

 private:
  struct Group {
    std::uint64_t count = 0;
    std::vector<std::string> examples;
  };

  std::multimap<std::string, std::string> details_;              // by subject
  std::map<std::pair<std::string, std::string>, Group> groups_;  // by bucket and cause
  std::uint64_t count_ = 0;
  std::uint64_t digest_ = 0;
};

}  // namespace predastore::importer
