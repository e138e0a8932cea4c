#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace predastore::importer {

enum class Phase : std::uint8_t {
  copying,  // the first pass
  catching_up,
  last_pass,  // the first step of `import finish`
  comparing,
  finished,
  cancelled,
};

// The stored names, which the admin API also shows.
constexpr std::array<std::string_view, 6> json_names(Phase /*tag*/) {
  return {"copying", "catching-up", "last-pass", "comparing", "finished", "cancelled"};
}
constexpr std::string_view phase_name(Phase phase) {
  return json_names(phase)[static_cast<std::size_t>(phase)];
}
constexpr bool is_final(Phase phase) {
  return phase == Phase::finished || phase == Phase::cancelled;
}

enum class PhaseEvent : std::uint8_t {
  pass_completed,
  finish_requested,
  finish_failed,  // or was rejected, or was a dry run
  finish_failed_in_first_pass,
  comparison_accepted,
  cancel_requested,
};

// An event that does not apply to the phase leaves it unchanged.
constexpr Phase next_phase(Phase phase, PhaseEvent event) {
  if (is_final(phase)) return phase;
  const bool is_finishing = phase == Phase::last_pass || phase == Phase::comparing;
  switch (event) {
    case PhaseEvent::pass_completed: return is_finishing ? Phase::comparing : Phase::catching_up;
    case PhaseEvent::finish_requested: return Phase::last_pass;
    case PhaseEvent::finish_failed: return is_finishing ? Phase::catching_up : phase;
    case PhaseEvent::finish_failed_in_first_pass:
      return phase == Phase::last_pass ? Phase::copying : phase;
    case PhaseEvent::comparison_accepted:
      return phase == Phase::comparing ? Phase::finished : phase;
    case PhaseEvent::cancel_requested: return Phase::cancelled;
  }
  return phase;
}

}  // namespace predastore::importer
