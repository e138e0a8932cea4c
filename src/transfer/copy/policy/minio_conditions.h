#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "copy/policy/minio_actions.h"
#include "copy/policy/minio_statement.h"

namespace predastore::copy {

struct ConditionTranslation {
  std::vector<MinioCondition> conditions{};  // in this cluster's terms; all must hold
  bool uses_user_name = false;
  bool holds_without_key = false;
};

// Nullopt if the condition has no equivalent. An empty `user_name_key` selects anonymous callers.
std::optional<ConditionTranslation> translate_condition(const MinioCondition& source,
                                                        std::string_view user_name_key);

bool is_tag_condition_key(std::string_view key);
// False if the condition's key has another value in MinIO for requests with this action.
bool is_condition_valid_for(const MinioCondition& source, const ActionMapping& action);

}  // namespace predastore::copy
