#include "standby/origin/demotion.h"

#include <utility>

#include "base/text.h"
#include "meta/client/requests.h"
#include "standby/store.h"

namespace predastore::standby {

Task<Result<std::string>> fetch_setting_text(meta::Client* meta, std::string name,
                                             Instant deadline) {
  meta::pb::GetSetting request;
  request.set_name(std::move(name));
  PREDA_CO_TRY(const auto found, co_await meta->fetch(std::move(request), deadline));
  co_return found.value();
}

Task<Result<bool>> claim_succession(meta::Client* meta, std::string demotion, std::string standby,
                                    Instant deadline) {
  constexpr std::size_t kIdMaxChars = 64;
  if (standby.empty() || standby.size() > kIdMaxChars || !from_hex(standby))
    co_return make_error(ErrorCode::InvalidArgument, "The standby's id is malformed.");
  PREDA_CO_TRY(const auto stored, co_await fetch_setting_text(meta, kDemotion.key(), deadline));
  PREDA_CO_TRY(auto current, kDemotion.decode(stored));
  if (!current || current->id != demotion) co_return false;
  if (!current->successor.empty()) co_return current->successor == standby;
  current->successor = std::move(standby);
  PREDA_CO_CHECK(co_await replace_demotion(meta, stored, encode_json(*current), deadline));
  co_return true;
}

Task<Result<void>> confirm_following(meta::Client* meta, std::string reopening, std::string standby,
                                     Instant deadline) {
  PREDA_CO_TRY(const auto stored, co_await fetch_setting_text(meta, kDemotion.key(), deadline));
  PREDA_CO_TRY(auto current, kDemotion.decode(stored));
  if (!current || current->reopening != reopening || std::erase(current->awaited, standby) == 0)
    co_return Result<void>{};
  co_return co_await replace_demotion(meta, stored, encode_json(*current), deadline);
}

// The demotion of a standby ends only with that standby.
Task<Result<void>> replace_demotion(meta::Client* meta, std::string stored, std::string next,
                                    Instant deadline) {
  meta::StandbyDocuments documents;
  documents.expected = {{kDemotion.key(), std::move(stored)}, {kSpecDocument.key(), ""}};
  documents.values.emplace_back(kDemotion.key(), std::move(next));
  return meta::put_standby_documents(meta, std::move(documents), deadline);
}

}  // namespace predastore::standby
