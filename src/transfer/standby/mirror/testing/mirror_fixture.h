#pragma once

#include "access/bucket/bucket_access.h"
#include "access/testing/access_fixture.h"
#include "standby/mirror/mirror.h"
#include "standby/origin/answers.h"

namespace predastore::standby {

class DirectTransport final : public OriginTransport {
 public:
  DirectTransport(Clock& clock, meta::Client& source, std::vector<std::string>& responses)
      : clock_(clock), source_(source), responses_(responses) {}

  Task<Result<std::string>> send(std::map<std::string, std::string> query) override {
    PREDA_CO_TRY(std::string body,
                 co_await s3::origin::answer(&source_, std::move(query), true, clock_.now() + 10s));
    responses_.push_back(body);
    co_return body;
  }
  void stop() override {}

 private:
  Clock& clock_;
  meta::Client& source_;
  std::vector<std::string>& responses_;
};

// The fixture's own cluster is the standby.
class Mirror : public access::AccessFixture {
 protected:
  Mirror() {
    run(source_meta_.open());
    context_.bucket_rs = [] { return RsConfig{2, 1}; };
  }

  Overview overview() {
    Overview found = run(origin_.watch_overview({})).value().value();
    found.cluster.id = "source";  // all test clusters have one id
    return found;
  }
  // Returns the round's time.
  std::int64_t follow() {
    advance(2s);
    const Overview seen = overview();
    const MirrorTimes times{seen.requested_ms, 0};
    run(identities_.update(&origin_, &seen, times)).value();
    for (const OriginBucket& each : seen.buckets) {
      const BucketRecord local = run(ensure_bucket(context_, each)).value();
      run(mirror_settings(context_, local, &origin_, each, times)).value();
    }
    advance(2s);
    return seen.time_ms;
  }
  void create_source_bucket(std::string name, std::string owner = "root",
                            meta::BucketDocuments documents = {}) {
    BucketRecord record;
    record.name = std::move(name);
    record.owner = std::move(owner);
    record.rs = {2, 1};
    run(source_meta_.service().create_bucket_with(record, std::move(documents), soon())).value();
  }
  void change_source(access::Edit edit) {
    run(source_.store().change(std::move(edit), soon())).value();
  }
  BucketRecord bucket() { return run(meta_.service().get_bucket("bucket", soon())).value(); }
  access::BucketAccessPtr bucket_access() {
    return run(access::load_bucket_access(meta_.service(), "bucket", soon(), nullptr)).value();
  }
  access::AccessStatePtr local() { return run(here_.store().latest(soon())).value(); }
  std::vector<std::string> noted() {
    std::vector<std::string> subjects;
    const MirrorNotes notes = run(fetch_mirror_notes(&meta_.service(), soon())).value();
    for (const MirrorNote& note : notes) subjects.push_back(note.subject);
    return subjects;
  }

  meta::TestMeta source_meta_{env_};
  access::TestAccess source_{env_, source_meta_.service()};
  std::vector<std::string> responses_;
  Origin origin_{clock_,
                 std::make_unique<DirectTransport>(clock_, source_meta_.service(), responses_)};
  MirrorContext context_{env_, meta_.service(), here_.store()};
  IdentityMirror identities_{context_, true};
};

}  // namespace predastore::standby
