#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cluster/health/tolerance.h"
#include "env/clock.h"

// What every check returns.
namespace predastore::cluster {

// A constant beside its check. In the texts, {0} is the node, {1} the drive, {2} its --pool, {3}
// the resource, and {4} the drive's path for other programs.
struct Advice {
  const char* code;
  const char* next_step;
  const char* command = nullptr;  // the arguments of `program`
  bool is_critical = false;
  const char* program = "predastore";
};

enum class Severity : std::uint8_t { critical, error, unknown, warning };
BOOST_DESCRIBE_ENUM(Severity, critical, error, unknown, warning)

struct Subject {
  std::string node{};      // a name
  std::string drive{};     // a place
  std::string resource{};  // such as a bucket, if mutes are to name that instead
  std::optional<Pool> pool{};
};

struct Problem {
  const Advice* advice;
  Severity severity;
  Subject subject;
  std::string text;             // for people; no code searches it
  bool is_consequence = false;  // of the nearest earlier problem that is none

  std::string_view code() const { return advice->code; }
  bool is_warning() const { return severity == Severity::warning; }
};

struct Health {
  std::vector<Problem> problems{};
  std::vector<Need> needs{};

  void add(const Advice& advice, bool is_warning, std::string text, Subject subject = {});
  // The cluster is degraded.
  void add_error(const Advice& advice, std::string text, Subject subject = {});
  void add_warning(const Advice& advice, std::string text, Subject subject = {});
  // `check` completes "failed to check ...".
  void add_unknown(std::string_view check, std::string_view failure, Subject subject = {});
  void append(const Health& other);
  bool has_error() const;
};

extern const Advice kUnknownAdvice;
extern const Advice kUnverifiedAdvice;

// Rounded down to one unit, such as "59 min".
std::string duration_text(Duration duration);
std::string failure_text(const Error& error);  // without the name of its code

}  // namespace predastore::cluster
