#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "env/clock.h"
#include "meta/settings_service.h"

namespace predastore::repair {

struct PassRecord {
  std::string token{};  // the conditions under which the cursor is valid
  std::string cursor{};
  std::array<std::uint64_t, 4> counts{};

  std::string encode() const;
  static std::optional<PassRecord> decode(std::string_view text);
};

// "ACTIVITY, 42 % done". Totals change during a pass, so it stays below 100. Empty if either is 0.
std::string progress_text(std::string_view activity, std::uint64_t done, std::uint64_t total);

// The position of a long pass, in the setting `pass/ID`. A restarted node or a new
// leader continues from it. A pass of less than ten seconds stores nothing. Used on one loop.
class PassPosition {
 public:
  // `clock` and `meta` outlive this.
  PassPosition(Clock& clock, meta::SettingsService& meta, std::string id)
      : clock_(clock), meta_(meta), id_(std::move(id)) {}

  // Starts a pass. The cursor and the counts are empty unless they were saved with this token.
  Task<Result<PassRecord>> load(std::string token);
  // Does nothing if the last call was recent. A failure only leaves an older position.
  Task<void> save(PassRecord record);
  Task<Result<void>> clear();

 private:
  Clock& clock_;
  meta::SettingsService& meta_;
  std::string id_;
  Instant save_at_{};
  bool may_be_stored_ = false;
};

}  // namespace predastore::repair
