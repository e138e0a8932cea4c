#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/api/status.h"
#include "cluster/health/verdict.h"
#include "meta/settings.h"

namespace predastore::admin {

// The problems that an operator has acknowledged. A mute names one resource and one severity, so
// it hides neither the next drive that fails nor a warning that becomes an error.
struct Mutes {
  std::vector<api::Mute> entries{};

  // Mutes the problems of `status` that the request selects.
  Result<void> add(const api::MuteRequest& request, const api::Status& status, WallTime now);
  Result<void> remove(const api::UnmuteRequest& request, WallTime now);
  // Moves the muted problems to `status.muted`, and sets what depends on the others.
  void apply(cluster::Verdict& verdict, api::Status& status, WallTime now) const;

  std::string encode() const;
  static std::optional<Mutes> decode(std::string_view text);
};
BOOST_DESCRIBE_STRUCT(Mutes, (), (entries))

inline constexpr meta::Setting<Mutes> kMutesSetting{meta::settings::kHealthMutesName};

}  // namespace predastore::admin
