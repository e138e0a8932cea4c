#pragma once

#include <string>
#include <string_view>

#include "base/parse.h"

namespace predastore::copy {

// Whether `stored` is this translation of a MinIO policy, or that of a release without
// s3:ListenBucketNotification. Translations have one statement per line.
inline bool is_stored_translation(std::string_view stored, std::string_view translated) {
  if (stored == translated) return true;
  while (!translated.empty()) {
    std::string line{take_until(translated, '\n')};
    // A missing Deny is a difference, unless the statement stops listeners anyway.
    const bool may_omit = line.find(R"("Effect":"Deny")") == std::string::npos ||
                          line.find(R"("s3:ListBucket")") != std::string::npos;
    for (const std::string_view added :
         {R"("s3:ListenBucketNotification",)", R"(,"s3:ListenBucketNotification")"}) {
      const std::size_t at = line.find(added);
      if (may_omit && at != std::string::npos) line.erase(at, added.size());
    }
    if (take_until(stored, '\n') != line) return false;
  }
  return stored.empty();
}

}  // namespace predastore::copy
