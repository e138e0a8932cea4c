#include "env/kernel.h"

#include <sys/utsname.h>

#include <algorithm>
#include <array>
#include <charconv>

namespace predastore {
namespace {

// "major.minor.patch" at the front of `text`; what is not there is zero.
std::optional<KernelVersion> read_version(std::string_view text) {
  std::array<int, 3> parts{};
  const char* at = text.data();
  const char* const end = at + text.size();
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const auto [next, error] = std::from_chars(at, end, parts[i]);
    if (error != std::errc{}) {
      if (i < 2) return std::nullopt;
      break;
    }
    at = next;
    if (at == end || *at != '.') {
      if (i == 0) return std::nullopt;
      break;
    }
    ++at;
  }
  return KernelVersion{parts[0], parts[1], parts[2]};
}

// The first release that has a correction, and that of each older series that got it later.
struct Corrected {
  KernelVersion mainline;
  std::array<KernelVersion, 5> stable;
  bool is_in(const KernelVersion& kernel) const {
    if (kernel >= mainline) return true;
    for (const KernelVersion& first : stable) {
      if (kernel.major == first.major && kernel.minor == first.minor) return kernel >= first;
    }
    return false;
  }
};

}  // namespace

KernelVersion parse_kernel(std::string_view release, std::string_view version) {
  KernelVersion kernel = read_version(release).value_or(KernelVersion{});
  while (!version.empty()) {
    const auto found = read_version(version);
    if (found && found->major == kernel.major && found->minor == kernel.minor)
      kernel.patch = std::max(kernel.patch, found->patch);
    const std::size_t space = version.find(' ');
    version.remove_prefix(space == std::string_view::npos ? version.size() : space + 1);
  }
  return kernel;
}

const KernelVersion& this_kernel() {
  static const KernelVersion kernel = [] {
    utsname names{};
    return ::uname(&names) == 0 ? parse_kernel(names.release, names.version) : KernelVersion{};
  }();
  return kernel;
}

bool has_durable_writes(const KernelVersion& kernel) {
  constexpr Corrected kCorrected{{6, 7, 0}, {{{6, 1, 65}}}};
  return kernel < KernelVersion{5, 5, 0} || kCorrected.is_in(kernel);
}

std::optional<std::string> io_uring_problem(const KernelVersion& kernel) {
  constexpr Corrected kCorrected{
      {6, 12, 0}, {{{6, 11, 7}, {6, 6, 60}, {6, 1, 116}, {5, 15, 171}, {5, 10, 229}}}};
  if (kCorrected.is_in(kernel)) return std::nullopt;
  return "io_uring can hang on this kernel version";
}

}  // namespace predastore
