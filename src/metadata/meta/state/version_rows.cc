#include "meta/state/version_rows.h"

#include <utility>

#include "base/reason.h"
#include "meta/state/position.h"
#include "meta/state/retained_rows.h"

namespace predastore::meta {
namespace {

constexpr int kLookupAttemptsMax = 4;

Error changed_during_lookup() {
  return make_error(ErrorCode::Unavailable, "the object changed while it was looked up");
}

// Null and foreign ids do not contain their position.
bool needs_alias(const pb::Object& object, bool is_current) {
  return !is_current && !object.version_id().empty() && object.retained_id() == 0;
}

bool is_same_row(const std::optional<VersionRow>& one, const std::optional<VersionRow>& other) {
  return one && other ? one->row_value == other->row_value : !one && !other;
}

}  // namespace

std::string version_id_of(const pb::Object& object) {
  return object.version_id().empty() ? position::to_id(object.position()) : object.version_id();
}

std::optional<VersionRow> VersionRows::find_current(const std::string& key) {
  auto row = read(keys::object(bucket_.incarnation, key), true);
  if (row || !bucket_.was_versioned()) return row;
  return read(keys::current_marker(bucket_.history, key), true);
}

Result<std::optional<VersionRow>> VersionRows::find(const std::string& key,
                                                    const std::string& version_id) {
  if (version_id.empty()) return find_current(key);
  const bool is_null = version_id == kNullVersionId;
  if (!is_null && !position::from_id(version_id) &&
      (!bucket_.has_foreign_version_ids || version_id.size() > kVersionIdMaxBytes))
    return make_error(Reason::malformed_version_id);
  if (!bucket_.was_versioned()) return is_null ? find_current(key) : std::nullopt;

  // A query has no snapshot, and the version may become current between two reads. A miss is
  // therefore final only if the current version is the same before and after it.
  std::optional<VersionRow> current = find_current(key);
  for (int attempt = 0; attempt < kLookupAttemptsMax; ++attempt) {
    if (current && version_id_of(current->object) == version_id) return current;
    if (auto noncurrent = find_noncurrent_by_id(key, version_id)) return noncurrent;
    const auto before = std::exchange(current, find_current(key));
    if (is_same_row(before, current)) return std::optional<VersionRow>{};
  }
  return changed_during_lookup();
}

Result<VersionRow> VersionRows::find_object(const std::string& key, const std::string& version_id) {
  PREDA_TRY(auto row, find(key, version_id));
  if (!row) return make_error(version_id.empty() ? Reason::no_key : Reason::no_version);
  if (row->object.is_delete_marker())
    return delete_marker_error({version_id_of(row->object), row->object.last_modified_ms()});
  return *std::move(row);
}

std::optional<VersionRow> VersionRows::find_noncurrent(const std::string& key,
                                                       std::string_view position) {
  return read(keys::noncurrent(bucket_.history, key, position), false);
}

std::optional<VersionRow> VersionRows::find_retained(const std::string& key, RetainedId id) {
  return read(keys::retained(bucket_.incarnation, key, id), false);
}

std::optional<VersionRow> VersionRows::find_noncurrent_by_id(const std::string& key,
                                                             const std::string& id) {
  const auto find_at = [&](const std::optional<std::string>& place) {
    auto row = place ? find_noncurrent(key, *place) : std::nullopt;
    if (row && version_id_of(row->object) != id) row.reset();
    return row;
  };
  if (auto row = find_at(position::from_id(id))) return row;
  if (id != kNullVersionId && !bucket_.has_foreign_version_ids) return std::nullopt;
  return find_at(view_.get(kObjects, keys::version_alias(bucket_.history, key, id)));
}

// The bounds keep the scan away from the tombstones of versions that were deleted earlier.
std::optional<VersionRow> VersionRows::find_older(const std::string& key,
                                                  std::string_view position) {
  const std::string prefix = keys::noncurrent(bucket_.history, key, {});
  Cursor cursor{view_, kObjects, keys::after_prefix(prefix)};
  cursor.seek(keys::noncurrent(bucket_.history, key, position) + '\0');
  if (!cursor.valid_within(prefix)) return std::nullopt;
  auto object = view_.decode<pb::Object>(cursor.value());
  if (!object) return std::nullopt;
  return VersionRow{*std::move(object), false, std::string{cursor.key()},
                    std::string{cursor.value()}};
}

// Successive null versions share the key of their part list. Without the second read of the row, a
// query could combine one object's record with the parts of the object that replaced it.
Result<std::string> VersionRows::load_part_list(const std::string& key, const VersionRow& row) {
  auto list = view_.get(kObjectParts, parts_key_of(key, row.object));
  if (view_.get(kObjects, row.row_key) != row.row_value) return changed_during_lookup();
  if (list) return *std::move(list);
  view_.fail(make_error(ErrorCode::Corruption, "the part list of an object is missing"));
  return *view_.failure();
}

Result<StoredVersion> VersionRows::load(const std::string& key, const VersionRow& row) {
  auto record = view_.kept(from_message(row.object));
  if (record && row.object.parts_elsewhere() > 0) {
    PREDA_TRY(const std::string bytes, load_part_list(key, row));
    const auto list = view_.decode<pb::PartList>(bytes).value_or(pb::PartList{});
    for (const pb::Part& message : list.parts()) {
      if (auto part = view_.kept(from_message(message))) record->parts.push_back(*std::move(part));
    }
    if (record->parts.size() != row.object.parts_elsewhere())
      view_.fail(make_error(ErrorCode::Corruption, "the part list of an object is incomplete"));
  }
  if (!record || view_.failure()) return *view_.failure();
  return StoredVersion{*std::move(record), row.is_current};
}

bool VersionRows::parse_listed(std::string_view value, pb::Object& into) {
  if (auto parsed = parse_record(value, into); !parsed) {
    view_.fail(std::move(parsed).error());
    return false;
  }
  into.clear_parts();
  add_position(into);
  return true;
}

bool VersionRows::is_empty() {
  const auto has_rows = [&](Incarnation range) {
    const std::string prefix = keys::object_prefix(range, {});
    Cursor cursor{view_, kObjects, keys::after_prefix(prefix)};
    cursor.seek(prefix);
    return cursor.valid_within(prefix);
  };
  return !has_rows(bucket_.incarnation) && !(bucket_.was_versioned() && has_rows(bucket_.history));
}

// A listing reads one row for each version, so a long part list is stored separately.
void VersionRows::put(const std::string& key, const StoredVersion& version) {
  pb::Object object = to_message(version.record);
  if (object.parts_size() > 1) {
    pb::PartList list;
    object.set_parts_elsewhere(static_cast<std::uint32_t>(object.parts_size()));
    *list.mutable_parts() = std::move(*object.mutable_parts());
    object.clear_parts();
    view_.put(kObjectParts, parts_key_of(key, object), encode_record(std::move(list)));
  }
  put_row(key, std::move(object), version.is_current);
}

void VersionRows::erase(const std::string& key, const StoredVersion& version) {
  pb::Object object;
  set_version_fields(version.record, object);
  if (version.record.parts.size() > 1) view_.erase(kObjectParts, parts_key_of(key, object));
  erase_row(key, object, version.is_current);
}

void VersionRows::flip(const std::string& key, VersionRow row) {
  erase_row(key, row.object, row.is_current);
  put_row(key, std::move(row.object), !row.is_current);
}

void VersionRows::set_noncurrent_since(const std::string& key, VersionRow row,
                                       std::int64_t time_ms) {
  row.object.set_noncurrent_since_ms(time_ms);
  put_row(key, std::move(row.object), false);
}

std::optional<VersionRow> VersionRows::read(std::string row_key, bool is_current) {
  auto value = view_.get(kObjects, row_key);
  if (!value) return std::nullopt;
  auto object = view_.decode<pb::Object>(*value);
  if (!object) return std::nullopt;
  add_position(*object);
  return VersionRow{*std::move(object), is_current, std::move(row_key), *std::move(value)};
}

// Enabling versioning converts nothing: an older object is a null version at its LastModified.
void VersionRows::add_position(pb::Object& object) const {
  if (!bucket_.was_versioned() || !object.position().empty()) return;
  object.set_position(position::make(object.last_modified_ms()));
  object.set_version_id(std::string{kNullVersionId});
}

void VersionRows::put_row(const std::string& key, pb::Object object, bool is_current) {
  if (needs_alias(object, is_current)) {
    view_.put(kObjects, keys::version_alias(bucket_.history, key, object.version_id()),
              object.position());
  }
  std::string row_key = row_key_of(key, object, is_current);
  view_.put(kObjects, std::move(row_key), encode_record(std::move(object)));
}

void VersionRows::erase_row(const std::string& key, const pb::Object& object, bool is_current) {
  if (needs_alias(object, is_current))
    view_.erase(kObjects, keys::version_alias(bucket_.history, key, object.version_id()));
  view_.erase(kObjects, row_key_of(key, object, is_current));
}

std::string VersionRows::row_key_of(const std::string& key, const pb::Object& object,
                                    bool is_current) const {
  if (object.retained_id() != 0)
    return keys::retained(bucket_.incarnation, key, RetainedId{object.retained_id()});
  if (!is_current) return keys::noncurrent(bucket_.history, key, object.position());
  return object.is_delete_marker() ? keys::current_marker(bucket_.history, key)
                                   : keys::object(bucket_.incarnation, key);
}

std::string VersionRows::parts_key_of(const std::string& key, const pb::Object& object) const {
  if (object.retained_id() != 0) return row_key_of(key, object, false);
  const bool is_null = object.position().empty() || object.version_id() == kNullVersionId;
  return is_null ? keys::object(bucket_.incarnation, key)
                 : keys::version_parts(bucket_.incarnation, key, object.position());
}

}  // namespace predastore::meta
