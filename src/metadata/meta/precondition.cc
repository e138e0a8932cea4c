#include "meta/precondition.h"

#include "base/codec.h"
#include "base/reason.h"
#include "digest/hash.h"
#include "meta/state/applier.h"

namespace predastore::meta {

std::string guard_digest(const ObjectRecord& record) {
  Encoder fields;
  fields.string(record.version_selector())
      .string(record.etag)
      .be(record.size_bytes)
      .be(static_cast<std::uint64_t>(record.last_modified_ms))
      .be(static_cast<std::uint8_t>(record.checksum.algorithm))
      .be(static_cast<std::uint8_t>(record.encryption.mode));
  for (const auto* pairs : {&record.headers, &record.user_metadata}) {
    fields.be(static_cast<std::uint32_t>(pairs->size()));
    for (const auto& [name, value] : *pairs) fields.string(name).string(value);
  }
  return digest::sha256(fields.str());
}

Result<void> check_precondition(const std::optional<ObjectRecord>& current,
                                const Precondition& precondition) {
  if (precondition.if_none_match_any && current) return make_error(Reason::if_none_match);
  if (!precondition.if_match) return {};
  if (!current) return make_error(Reason::no_key);
  if (*precondition.if_match != "*" && *precondition.if_match != current->etag)
    return make_error(Reason::if_match);
  return {};
}

}  // namespace predastore::meta
