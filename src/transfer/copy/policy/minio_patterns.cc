#include "copy/policy/minio_patterns.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "copy/policy/minio_statement.h"

namespace predastore::copy {
namespace {

constexpr char kUserNamePlaceholder = '\xfd';  // not valid in UTF-8

// MinIO ignores the prefix of a key, so ldap:username is also the name of a built-in user.
bool is_user_name_variable(std::string_view name) {
  return name == "aws:username" || name == "aws:userid" || name == "ldap:username" ||
         name == "jwt:preferred_username";
}

bool is_minio_variable(std::string_view name) {
  return name.starts_with("aws:") || name.starts_with("s3:") || name.starts_with("jwt:") ||
         name.starts_with("ldap:");
}

std::string without_repeated_stars(std::string pattern) {
  const auto are_stars = [](char a, char b) { return a == '*' && b == '*'; };
  pattern.erase(std::unique(pattern.begin(), pattern.end(), are_stars), pattern.end());
  return pattern;
}

// MinIO matches an identity policy against "BUCKET/", and also compares it with "BUCKET".
std::vector<std::string> bucket_patterns_of(const std::string& pattern) {
  std::vector<std::string> found;
  std::string_view stem = pattern;
  if (stem.ends_with('*')) stem.remove_suffix(1);
  if (pattern.ends_with('*') || !has_wildcard(pattern)) found.push_back(pattern);
  if (stem.ends_with('/') || stem.ends_with('?')) found.emplace_back(stem, 0, stem.size() - 1);
  std::erase_if(found, [](const std::string& each) {
    return each.empty() || each.find('/') != std::string::npos;
  });
  return found;
}

// The rests of `pattern` that can follow `prefix`. It has no repeated stars.
std::set<std::string_view> pattern_rests_after(std::string_view pattern, std::string_view prefix) {
  std::set<std::string_view> rests{pattern};
  for (const char c : prefix) {
    std::set<std::string_view> next;
    for (std::string_view rest : rests) {
      if (rest.starts_with('*')) {
        next.insert(rest);
        rest.remove_prefix(1);
      }
      if (rest.starts_with(c) || rest.starts_with('?')) next.insert(rest.substr(1));
    }
    rests = std::move(next);
  }
  return rests;
}

// MinIO also compares a pattern with the cleaned path, which has no trailing slash.
void add_object_pattern(std::set<std::string>& objects, const std::string& pattern) {
  if (has_wildcard(pattern)) {
    objects.insert(pattern);
  } else if (pattern.find('/') < pattern.size() - 1) {
    objects.insert(pattern);
    if (!pattern.ends_with('/')) objects.insert(pattern + '/');
  }
}

}  // namespace

MinioPattern resolve_variables(std::string_view text, bool is_anonymous) {
  MinioPattern pattern;
  while (!text.empty()) {
    const std::size_t end = text.starts_with("${") ? text.find('}') : std::string_view::npos;
    const std::string_view name = end == std::string_view::npos ? "" : text.substr(2, end - 2);
    if (!is_minio_variable(name) || (is_anonymous && is_user_name_variable(name))) {
      pattern.text += text.front();
      text.remove_prefix(1);
      continue;
    }
    if (is_user_name_variable(name)) {
      pattern.text += kUserNamePlaceholder;
      pattern.uses_user_name = true;
    } else {
      pattern.text += '*';
      pattern.is_exact = false;
    }
    text.remove_prefix(end + 1);
  }
  return pattern;
}

std::string render_pattern(std::string_view text, std::string_view user_name_key) {
  std::string rendered;
  for (; !text.empty(); text.remove_prefix(1)) {
    if (text.front() == kUserNamePlaceholder)
      rendered.append("${").append(user_name_key).append("}");
    else if (text.starts_with("${"))
      rendered += "${$}";
    else
      rendered += text.front();
  }
  return rendered;
}

void ResourcePatterns::add_identity_resource(const std::string& pattern, bool may_widen) {
  if (pattern.empty()) return;
  const std::string simple = without_repeated_stars(pattern);
  matches_service = matches_service || matches_wildcards(simple, "/");
  add_object_pattern(objects, simple);
  for (const std::string& bucket : bucket_patterns_of(simple)) {
    buckets.insert(bucket);
    // Any other wildcard could match a part of the key instead of the bucket's name.
    if (bucket.ends_with('*') && bucket.find_first_of("*?") == bucket.size() - 1)
      objects_by_bucket.insert(bucket);
    else if (!has_wildcard(bucket) || may_widen)
      objects_by_bucket.insert(bucket + "/*");
  }
}

void ResourcePatterns::add_bucket_resource(const std::string& pattern,
                                           std::string_view source_bucket,
                                           const std::string& local_bucket) {
  const std::string simple = without_repeated_stars(pattern);
  if (matches_wildcards(simple, source_bucket)) {
    buckets.insert(local_bucket);
    objects_by_bucket.insert(local_bucket + "/*");
  }
  for (const std::string_view rest : pattern_rests_after(simple, std::string{source_bucket} + '/'))
    add_object_pattern(objects, (local_bucket + '/').append(rest));
}

bool has_wildcard(std::string_view pattern) {
  return pattern.find_first_of("*?") != std::string_view::npos;
}

}  // namespace predastore::copy
