#include "standby/store.h"

#include <utility>

#include "base/reason.h"
#include "meta/imports.h"

namespace predastore::standby {
namespace {

using Document = meta::Setting<std::string>;
constexpr Document kStateDocument{"standby/follow/state"};
constexpr Document kBucketDocuments{"standby/follow/bucket/"};
constexpr Document kVerificationDocuments{"standby/follow/verification/"};
constexpr Document kDifferenceDocuments{"standby/follow/differences/"};  // by "BUCKET/PAGE"

constexpr std::size_t kSavedBytesPerCommand = std::size_t{256} << 10;
constexpr int kSpecChangeAttempts = 8;

template <class T>
Result<std::optional<T>> decode_record(const std::optional<std::string>& text,
                                       const std::string& name) {
  std::optional<T> value;
  if (!text || decode_json(*text, value.emplace())) return value;
  return make_error(ErrorCode::Corruption, "cannot decode the cluster setting " + name);
}

template <class T>
Task<Result<std::optional<T>>> fetch_record(meta::MetaService* meta, std::string name,
                                            Instant deadline) {
  PREDA_CO_TRY(const auto text, co_await meta->get_setting(name, deadline));
  co_return decode_record<T>(text, name);
}

template <class T>
Task<Result<std::map<std::string, T>>> fetch_records(meta::MetaService* meta, Document family,
                                                     Instant deadline) {
  PREDA_CO_TRY(const auto members, co_await family.list(*meta, deadline));
  std::map<std::string, T> records;
  for (const auto& [id, text] : members) {
    PREDA_CO_TRY(auto record, decode_record<T>(text, family.key(id)));
    records.emplace(id, *std::move(record));
  }
  co_return records;
}

}  // namespace

Task<Result<std::optional<Spec>>> Store::spec(Instant deadline) {
  return fetch_record<Spec>(&meta_, kSpecDocument.key(), deadline);
}

Task<Result<void>> Store::change_spec(SpecChange change, meta::StandbyDocuments with,
                                      Instant deadline) {
  const std::string name = kSpecDocument.key();
  for (int attempt = 1;; ++attempt) {
    PREDA_CO_TRY(const auto text, co_await meta_.get_setting(name, deadline));
    PREDA_CO_TRY(std::optional<Spec> edited, decode_record<Spec>(text, name));
    PREDA_CO_CHECK(change(edited));
    meta::StandbyDocuments documents = with;
    documents.expected.emplace_back(name, text.value_or(""));
    documents.values.emplace_back(name, edited ? encode_json(*edited) : std::string{});
    const Result<void> written = co_await write(std::move(documents), deadline);
    if (reason_of(written) != Reason::setting_changed || attempt == kSpecChangeAttempts)
      co_return written;
  }
}

Task<Result<void>> Store::change_spec(SpecChange change, Instant deadline) {
  return change_spec(std::move(change), {}, deadline);
}

Task<Result<State>> Store::state(Instant deadline) {
  PREDA_CO_TRY(const auto stored,
               co_await fetch_record<State>(&meta_, kStateDocument.key(), deadline));
  co_return stored.value_or(State{});
}

Task<Result<Store::Buckets>> Store::buckets(Instant deadline) {
  return fetch_records<BucketProgress>(&meta_, kBucketDocuments, deadline);
}

Task<Result<std::optional<BucketProgress>>> Store::bucket(std::string name, Instant deadline) {
  return fetch_record<BucketProgress>(&meta_, kBucketDocuments.key(name), deadline);
}

Task<Result<Store::Verifications>> Store::verifications(Instant deadline) {
  return fetch_records<Verification>(&meta_, kVerificationDocuments, deadline);
}

Task<Result<std::optional<Verification>>> Store::verification(const std::string& bucket,
                                                              Instant deadline) {
  return fetch_record<Verification>(&meta_, kVerificationDocuments.key(bucket), deadline);
}

Task<Result<copy::DifferencePage>> Store::differences(std::string bucket, std::uint32_t page,
                                                      Instant deadline) {
  const std::string name = kDifferenceDocuments.key(meta::difference_page_id(bucket, page));
  PREDA_CO_TRY(const auto stored,
               co_await fetch_record<copy::DifferencePage>(&meta_, name, deadline));
  co_return stored.value_or(copy::DifferencePage{});
}

// Order of writes: the buckets, then the state. Its idle time must not apply to a bucket that is
// no longer idle.
Task<Result<void>> Store::save(Buckets changed, State state, Instant deadline) {
  meta::StandbyDocuments documents;
  std::size_t bytes = 0;
  for (const auto& entry : changed) {
    documents.values.emplace_back(kBucketDocuments.key(entry.first), encode_json(entry.second));
    bytes += documents.values.back().second.size();
    if (bytes < kSavedBytesPerCommand) continue;
    PREDA_CO_CHECK(co_await write(documents, deadline));
    documents.values.clear();
    bytes = 0;
  }
  documents.values.emplace_back(kStateDocument.key(), encode_json(state));
  co_return co_await write(std::move(documents), deadline);
}

Task<Result<void>> Store::save(const std::string& bucket, const Verification& verification,
                               const copy::DifferencePage& added, Instant deadline) {
  meta::StandbyDocuments documents;
  documents.values.emplace_back(kVerificationDocuments.key(bucket), encode_json(verification));
  if (verification.pages == 0) {
    documents.erased_prefixes.push_back(kDifferenceDocuments.key(bucket + "/"));
  } else if (!added.differences.empty()) {
    const std::string id = meta::difference_page_id(bucket, verification.pages - 1);
    documents.values.emplace_back(kDifferenceDocuments.key(id), encode_json(added));
  }
  return write(std::move(documents), deadline);
}

Task<Result<void>> Store::write(meta::StandbyDocuments documents, Instant deadline) {
  if (job_ != JobId{}) {
    documents.job = job_;
    documents.claim = claim_;
  }
  return meta::put_standby_documents(&meta_, std::move(documents), deadline);
}

}  // namespace predastore::standby
