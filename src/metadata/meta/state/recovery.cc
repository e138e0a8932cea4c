#include "meta/state/recovery.h"

#include "base/json/codec.h"
#include "meta/settings.h"
#include "meta/state/applier.h"
#include "meta/state/records.h"

namespace predastore::meta {

std::string JournalCutoff::encode() const { return encode_json(*this); }

std::optional<JournalCutoff> JournalCutoff::decode(std::string_view text) {
  JournalCutoff cutoff;
  if (text.empty() || !decode_json(text, cutoff)) return std::nullopt;
  return cutoff;
}

std::string recovery_entry(WallTime now, const std::optional<JournalCutoff>& cutoff) {
  pb::Entry entry;
  entry.set_version(kEntryVersion);
  entry.set_time_ms(now.time_since_epoch().count());
  pb::Command* command = entry.add_proposals()->mutable_command();
  command->set_version(kCommandVersion);
  command->mutable_recover();
  if (cutoff) {
    command = entry.add_proposals()->mutable_command();
    command->set_version(kCommandVersion);
    command->mutable_put_setting()->set_name(std::string{settings::kJournalCutoffName});
    command->mutable_put_setting()->set_value(cutoff->encode());
  }
  return entry.SerializeAsString();
}

std::optional<StoredCutoff> find_cutoff(const std::string& entry_bytes) {
  pb::Entry entry;
  if (!entry.ParseFromString(entry_bytes)) return std::nullopt;
  for (const pb::Proposal& proposal : entry.proposals()) {
    const pb::PutSetting& put = proposal.command().put_setting();
    if (put.name() != settings::kJournalCutoffName) continue;
    if (const auto cutoff = JournalCutoff::decode(put.value()))
      return StoredCutoff{*cutoff, entry.proposals(0).command().has_recover()};
  }
  return std::nullopt;
}

}  // namespace predastore::meta
