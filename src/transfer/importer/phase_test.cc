#include "importer/phase.h"

#include <gtest/gtest.h>

#include "importer/records.h"

namespace predastore::importer {
namespace {

TEST(ImportPhases, every_event_in_every_phase_has_one_result) {
  using enum Phase;
  // A row for each PhaseEvent, and a column for each Phase.
  constexpr std::array<std::array<Phase, 6>, 6> kNext{{
      {catching_up, catching_up, comparing, comparing, finished, cancelled},
      {last_pass, last_pass, last_pass, last_pass, finished, cancelled},
      {copying, catching_up, catching_up, catching_up, finished, cancelled},
      {copying, catching_up, copying, comparing, finished, cancelled},
      {copying, catching_up, last_pass, finished, finished, cancelled},
      {cancelled, cancelled, cancelled, cancelled, finished, cancelled},
  }};
  for (std::size_t event = 0; event < kNext.size(); ++event) {
    for (std::size_t phase = 0; phase < kNext[event].size(); ++phase) {
      EXPECT_EQ(next_phase(static_cast<Phase>(phase), static_cast<PhaseEvent>(event)),
                kNext[event][phase])
          << "event " << event << " in phase " << phase;
    }
  }
}

TEST(ImportPhases, a_phase_is_stored_under_its_released_name) {
  int value = 0;
  for (const std::string name :
       {"copying", "catching-up", "last-pass", "comparing", "finished", "cancelled"}) {
    const std::string field = R"("phase":")" + name + '"';
    ImportProgress progress;
    ASSERT_TRUE(decode_json("{" + field + "}", progress));
    EXPECT_EQ(progress.phase, static_cast<Phase>(value++));
    EXPECT_NE(encode_json(progress).find(field), std::string::npos);
  }
}

TEST(ImportPhases, an_unknown_phase_never_ends_an_import) {
  ImportProgress progress;
  ASSERT_TRUE(decode_json(R"({"phase":"later"})", progress));
  EXPECT_EQ(progress.phase, Phase::copying);
  EXPECT_FALSE(decode_json(R"({"phase":"later"})", progress, {.is_strict = true}));
  EXPECT_FALSE(decode_json(R"({"phase":4})", progress, {.is_strict = true}));
}

}  // namespace
}  // namespace predastore::importer
