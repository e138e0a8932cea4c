#include "repair/pass_position.h"

#include <algorithm>

#include "meta/settings.h"
#include "model/wire.h"

namespace predastore::repair {
namespace {

constexpr Duration kPositionInterval = 10s;
constexpr Duration kPositionTimeout = 10s;
constexpr meta::Setting<std::string> kPassPosition{meta::settings::kPassPositionName};

constexpr auto kPassRecordFields = [](auto& io, auto& record) {
  io(record.token, record.cursor);
  for (auto& count : record.counts) io(count);
};

}  // namespace

std::string PassRecord::encode() const { return wire::encode(kPassRecordFields, *this); }

std::optional<PassRecord> PassRecord::decode(std::string_view text) {
  auto record = wire::decode<PassRecord>(kPassRecordFields, as_bytes(text), "malformed position");
  if (!record) return std::nullopt;
  return *std::move(record);
}

std::string progress_text(std::string_view activity, std::uint64_t done, std::uint64_t total) {
  if (done == 0 || total == 0) return {};
  const std::uint64_t percent = std::min<std::uint64_t>(100 * done / total, 99);
  return std::string{activity} + ", " + std::to_string(percent) + " % done";
}

Task<Result<PassRecord>> PassPosition::load(std::string token) {
  PREDA_CO_TRY(const auto text,
               co_await kPassPosition.get(meta_, clock_.now() + kPositionTimeout, id_));
  may_be_stored_ = text.has_value();
  save_at_ = clock_.now() + kPositionInterval;
  std::optional<PassRecord> record = PassRecord::decode(text.value_or(std::string{}));
  if (!record || record->token != token) record = PassRecord{.token = std::move(token)};
  co_return *std::move(record);
}

Task<void> PassPosition::save(PassRecord record) {
  if (clock_.now() < save_at_) co_return;
  may_be_stored_ = true;
  const std::string text = record.encode();
  (void)co_await kPassPosition.put(meta_, text, clock_.now() + kPositionTimeout, id_);
  save_at_ = clock_.now() + kPositionInterval;
}

Task<Result<void>> PassPosition::clear() {
  save_at_ = clock_.now() + kPositionInterval;
  if (!may_be_stored_) co_return Result<void>{};
  PREDA_CO_CHECK(co_await kPassPosition.clear(meta_, clock_.now() + kPositionTimeout, id_));
  may_be_stored_ = false;
  co_return Result<void>{};
}

}  // namespace predastore::repair
