#include "features/keys/key_rotation.h"

#include <fmt/format.h>

#include <functional>
#include <utility>

#include "kms/key_manager.h"

namespace predastore::features {
namespace {

constexpr std::uint32_t kRotationPageKeys = 100;
constexpr Duration kRotationCallTimeout = 30s;

class KeyRotation {
 public:
  KeyRotation(kms::KeyManager& keys, Clock& clock, jobs::JobControl& control)
      : keys_(keys),
        clock_(clock),
        control_(control),
        name_(control.job().argument.substr(0, control.job().argument.rfind(':'))) {}

  Task<Result<void>> run() {
    PREDA_CO_TRY(const auto counts, co_await keys_.catalog().count_bucket_keys(deadline()));
    control_.progress().items_total = 0;
    for (const auto& [version, count] : counts) {
      if (version.key == name_) control_.progress().items_total += count;
    }
    const jobs::JobPassOptions options{.failure = "bucket keys could not be rewrapped"};
    std::function<Task<Result<jobs::JobPass>>()> pass = [this] { return run_pass(); };
    PREDA_CO_CHECK(co_await control_.repeat(options, std::move(pass)));
    control_.progress().detail.clear();
    co_return Result<void>{};
  }

 private:
  Instant deadline() const { return clock_.now() + kRotationCallTimeout; }

  Task<Result<jobs::JobPass>> run_pass() {
    JobProgress& progress = control_.progress();
    jobs::JobPass pass;
    do {
      PREDA_CO_TRY(const kms::BucketKeyPage page,
                   co_await keys_.catalog().list_bucket_keys(progress.cursor, kRotationPageKeys,
                                                             deadline()));
      for (const kms::BucketKey& key : page.keys) {
        if (key.master_key != name_) continue;
        co_await rewrap(key, &pass);
        PREDA_CO_CHECK(co_await control_.step(0));
      }
      progress.cursor = page.next;
    } while (!progress.cursor.empty());
    co_return pass;
  }

  // One key that does not unwrap must not keep the others on the old version.
  Task<void> rewrap(kms::BucketKey key, jobs::JobPass* pass) {
    const Result<bool> is_changed = co_await keys_.rewrap(key, deadline());
    JobProgress& progress = control_.progress();
    progress.items_seen += 1;
    if (!is_changed) {
      pass->failed += 1;
      progress.errors += 1;
      progress.detail = fmt::format("bucket {}: {}", key.bucket, is_changed.error().detail);
    } else if (*is_changed) {
      pass->changed += 1;
      progress.items_done += 1;
    }
  }

  kms::KeyManager& keys_;
  Clock& clock_;
  jobs::JobControl& control_;
  const std::string name_;
};

}  // namespace

std::string rotation_argument(const kms::VersionName& version) {
  return fmt::format("{}:{}", version.key, version.version);
}

Task<Result<void>> run_key_rotation(kms::KeyManager* keys, Clock* clock,
                                    jobs::JobControl* control) {
  KeyRotation rotation{*keys, *clock, *control};
  co_return co_await rotation.run();
}

}  // namespace predastore::features
