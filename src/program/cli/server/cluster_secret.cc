#include "cli/server/cluster_secret.h"

#include <fcntl.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

#include "cli/server/variables.h"
#include "config/config.h"
#include "crypto/key_files.h"
#include "digest/hash.h"

namespace predastore::cli {
namespace {

// Prompts for a line without echo. Unlike with getpass(), Ctrl-C ends the process.
class HiddenPrompt {
 public:
  explicit HiddenPrompt(std::string_view prompt)
      : terminal_(::open("/dev/tty", O_WRONLY | O_CLOEXEC)) {
    Saved& state = saved();
    state.output = terminal_.get() >= 0 ? terminal_.get() : STDERR_FILENO;
    ::tcgetattr(STDIN_FILENO, &state.settings);
    struct sigaction ending{};
    ending.sa_handler = end_process;
    ending.sa_flags = SA_NODEFER;
    for (std::size_t i = 0; i < kSignals.size(); ++i) {
      ::sigaction(kSignals[i], nullptr, &actions_[i]);
      if (actions_[i].sa_handler != SIG_IGN) ::sigaction(kSignals[i], &ending, nullptr);
    }
    termios hidden = state.settings;
    hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO | ECHONL);
    hidden.c_cc[VSUSP] = _POSIX_VDISABLE;  // a shell would resume the process with echo
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden);
    show(prompt);
  }
  HiddenPrompt(const HiddenPrompt&) = delete;
  HiddenPrompt& operator=(const HiddenPrompt&) = delete;
  ~HiddenPrompt() {
    restore();
    for (std::size_t i = 0; i < kSignals.size(); ++i)
      ::sigaction(kSignals[i], &actions_[i], nullptr);
  }

 private:
  static constexpr std::array<int, 4> kSignals{SIGINT, SIGQUIT, SIGTERM, SIGHUP};
  using Action = struct sigaction;

  // What the signal handler needs.
  struct Saved {
    termios settings;
    int output;
  };
  static Saved& saved() {
    static Saved state{};
    return state;
  }

  static void show(std::string_view text) {
    [[maybe_unused]] const ssize_t written = ::write(saved().output, text.data(), text.size());
  }

  // Also discards unread input, which the shell must not get.
  static void restore() {
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &saved().settings);
    show("\n");
  }

  [[noreturn]] static void end_process(int number) {
    restore();
    std::signal(number, SIG_DFL);
    std::raise(number);
    ::_exit(128 + number);  // the first process of a container survives the signal
  }

  Descriptor terminal_;
  std::array<Action, kSignals.size()> actions_{};
};

}  // namespace

// Stored files depend on this derivation, so it never changes.
std::string add_bundle_key(const crypto::Secret& secret) {
  const crypto::Secret key{digest::hmac_sha256(secret.reveal(), "predastore bundle key")};
  crypto::process_bundle_keys().add(key);
  if (const auto recovery = crypto::RecoveryKey::parse(secret.reveal()))
    crypto::add_recovery_key(*recovery);
  return crypto::bundle_key_id(key);
}

void add_bundle_keys_of_environment() {
  Variables variables = Variables::of_process();
  const auto add = [&variables](const char* name) {
    const auto secret = variables.load({name});
    if (secret && !secret->text.empty()) add_bundle_key(crypto::Secret{secret->text});
  };
  add(crypto::kRecoverySecretVariable);
  add("PREDASTORE_CLUSTER_SECRET");
  for (const char* const name : kOtherSecretVariables) add(name);
}

Result<crypto::Secret> load_secret_text(const std::string& file) {
  constexpr std::size_t kSecretMaxBytes = 4096;
  // The error omits the name, in case the secret itself was passed instead of a file.
  const auto failure = [] {
    return make_error(ErrorCode::InvalidArgument, "cannot read the file with the secret: " +
                                                      std::generic_category().message(errno) +
                                                      ". Specify a file, or - for standard input");
  };
  const Descriptor input{file == "-" ? ::dup(STDIN_FILENO)
                                     : ::open(file.c_str(), O_RDONLY | O_CLOEXEC)};
  if (input.get() < 0) return failure();
  std::optional<HiddenPrompt> prompt;
  if (file == "-" && ::isatty(STDIN_FILENO) != 0) prompt.emplace("Recovery secret: ");
  std::string text(kSecretMaxBytes, '\0');
  std::size_t size = 0;
  for (ssize_t count = 1; count != 0 && size < text.size();) {
    count = ::read(input.get(), &text[size], text.size() - size);
    if (count < 0 && errno != EINTR) return failure();
    if (count > 0) size += static_cast<std::size_t>(count);
    if (prompt && text.contains('\n')) break;
  }
  if (size == text.size())
    return make_error(ErrorCode::InvalidArgument, "the file is too large to be a secret");
  text.resize(size);
  if (const std::string_view problem = node::encoding_problem(text); !problem.empty())
    return make_error(ErrorCode::InvalidArgument,
                      "cannot read the secret: " + std::string{problem});
  if (text.starts_with("\xEF\xBB\xBF")) text.erase(0, 3);  // a byte order mark
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  text.erase(0, text.find_first_not_of(" \t\r\n"));
  return crypto::Secret{std::move(text)};
}

}  // namespace predastore::cli
