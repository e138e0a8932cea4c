#pragma once

#include <gtest/gtest.h>

#include <string>
#include <type_traits>
#include <utility>

#include "access/testing/test_access.h"
#include "env/testing/fakes.h"
#include "meta/testing/test_meta.h"

namespace predastore::access {

// An identity policy with one statement. `condition` is a JSON object.
inline std::string allow_policy(const std::string& action, const std::string& resource = "*",
                                const std::string& condition = {}) {
  return R"({"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": ")" + action +
         R"(", "Resource": ")" + resource + "\"" +
         (condition.empty() ? "" : ", \"Condition\": " + condition) + "}}";
}

// Two nodes on one metadata service, in simulated time.
class AccessFixture : public ::testing::Test {
 protected:
  explicit AccessFixture(FeatureLevel level = kBuildFeatureLevel) : meta_(env_, options_at(level)) {
    run(meta_.open());
  }

  template <class T>
  T run(Task<T> task) {
    if constexpr (std::is_void_v<T>)
      world_.run(with_result(std::move(task)));
    else
      return world_.run(std::move(task));
  }
  Instant soon() const { return clock_.now() + 10s; }
  void advance(Duration duration) { world_.clock.advance(duration); }

  Result<void> change(Edit edit) { return run(here_.store().change(std::move(edit), soon())); }
  Credential lookup(TestAccess& node, const TestKey& key) {
    return run(node.cache().lookup(key.id, key.token, soon())).value();
  }
  // For a resource of the key's own account.
  bool may(const TestKey& key, std::string_view action, std::string_view resource = "*") {
    const IdentityPtr identity = lookup(here_, key).identity;
    if (identity == nullptr) return false;
    const policy::Request request{identity->caller(), action, resource, identity->account.id,
                                  identity->context};
    return policy::evaluate(request, identity->policies()).is_allowed();
  }

  // The wall time advances with the simulated clock.
  class CalendarClock final : public Clock {
   public:
    explicit CalendarClock(Clock& base) : base_(base) {}
    Instant now() const override { return base_.now(); }
    WallTime wall_now() const override {
      return WallTime{1'800'000'000s} + 1ms * (now().time_since_epoch() / 1ms);
    }
    TimerId call_at(Instant when, std::function<void()> callback) override {
      return base_.call_at(when, std::move(callback));
    }
    void cancel(TimerId id) override { base_.cancel(id); }

   private:
    Clock& base_;
  };

  fakes::TestWorld world_;
  CalendarClock clock_{world_.clock};
  fakes::TestDisk disk_;
  fakes::TestFiles files_{disk_};
  Environment env_{world_.loop.get_executor(), clock_, world_.random, files_, world_.blocking};
  meta::TestMeta meta_;
  TestAccess here_{env_, meta_.service()};
  TestAccess elsewhere_{env_, meta_.service()};

 private:
  static meta::TestMetaOptions options_at(FeatureLevel level) {
    meta::TestMetaOptions options;
    options.feature_level = level;
    return options;
  }
  static Task<bool> with_result(Task<void> task) {
    co_await std::move(task);
    co_return true;
  }
};

}  // namespace predastore::access
