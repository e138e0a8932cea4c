#include "standby/mirror/mirror_store.h"

#include <fmt/format.h>

#include <utility>

#include "base/utf8.h"

namespace predastore::standby {
namespace mirror_records {

struct Entry {
  std::uint64_t id = 0;
  std::int64_t from_ms = 0;
  std::int64_t to_ms = 0;
  std::uint64_t size_bytes = 0;
};
BOOST_DESCRIBE_STRUCT(Entry, (), (id, from_ms, to_ms, size_bytes))

struct Head {
  std::uint64_t last_id = 0;
  std::string digest{};  // of the latest state
  std::vector<Entry> entries{};
};
BOOST_DESCRIBE_STRUCT(Head, (), (last_id, digest, entries))

struct Notes {
  MirrorNotes notes{};
};
BOOST_DESCRIBE_STRUCT(Notes, (), (notes))

}  // namespace mirror_records

namespace {

constexpr meta::Setting<std::string> kHistoryHeads{"standby/mirror/head/"};
constexpr meta::Setting<std::string> kHistoryPieces{"standby/mirror/data/"};
constexpr meta::Setting<std::string> kMirrorNotes{kMirrorNotesPrefix};
constexpr std::size_t kHistoryPieceBytes = std::size_t{64} << 10;
constexpr std::size_t kPiecesPerCommand = 8;
constexpr std::uint32_t kPiecesPerQuery = 32;
constexpr std::size_t kNotesMaxBytes = std::size_t{32} << 10;
constexpr std::size_t kNoteTextMaxBytes = 400;

std::string pieces_prefix(const std::string& name, std::uint64_t id) {
  return kHistoryPieces.key(fmt::format("{}/{}/", name, id));
}

Error damaged_history(const std::string& name) {
  return make_error(ErrorCode::Corruption, "cannot decode the standby's history " + name);
}

// `visit` returns false to end the listing.
template <class Visit>
Task<Result<void>> visit_documents(meta::MetaService* meta, std::string prefix, Visit* visit,
                                   Instant deadline) {
  for (std::string after;;) {
    PREDA_CO_TRY(const auto page,
                 co_await meta->list_settings(prefix, after, kPiecesPerQuery, deadline));
    for (const auto& [key, value] : page.settings) {
      if (!(*visit)(key, value)) co_return Result<void>{};
      after = key;
    }
    if (!page.is_truncated) co_return Result<void>{};
  }
}

Task<Result<mirror_records::Head>> fetch_head(const MirrorContext* context, std::string name,
                                              std::string* stored) {
  PREDA_CO_TRY(const auto text,
               co_await kHistoryHeads.get(context->meta, context->deadline(), name));
  *stored = text.value_or("");
  mirror_records::Head head;
  if (text && !decode_json(*text, head)) co_return damaged_history(name);
  co_return head;
}

Task<Result<History>> fetch_entries(const MirrorContext* context, std::string name,
                                    mirror_records::Head head) {
  NamedValues joined;  // by pieces_prefix()
  const auto join = [&joined](const std::string& key, const std::string& piece) {
    joined[key.substr(0, key.rfind('/') + 1)] += piece;
    return true;
  };
  PREDA_CO_CHECK(co_await visit_documents(&context->meta, kHistoryPieces.key(name + '/'), &join,
                                          context->deadline()));
  History history;
  for (const mirror_records::Entry& entry : head.entries) {
    const std::string encoded = std::move(joined[pieces_prefix(name, entry.id)]);
    auto changes = decode_changes(encoded);
    if (!changes || encoded.size() != entry.size_bytes) co_return damaged_history(name);
    history.entries.push_back({entry.id, entry.from_ms, entry.to_ms, *std::move(changes)});
  }
  co_return history;
}

// Order of writes: the pieces of new entries, then the head together with the removal of merged
// entries. After a crash in between, the next attempt uses the same ids and erases those pieces.
std::vector<meta::StandbyDocuments> history_writes(const std::string& name,
                                                   mirror_records::Head head,
                                                   const History& history) {
  std::map<std::uint64_t, mirror_records::Entry> unused;
  for (const auto& entry : std::exchange(head.entries, {})) unused[entry.id] = entry;
  std::vector<meta::StandbyDocuments> writes(1);
  for (const History::Entry& entry : history.entries) {
    if (entry.id != 0) {
      head.entries.push_back(unused.at(entry.id));
      unused.erase(entry.id);
      continue;
    }
    const std::string encoded = encode_changes(entry.changes);
    head.entries.push_back({++head.last_id, entry.from_ms, entry.to_ms, encoded.size()});
    const std::string prefix = pieces_prefix(name, head.last_id);
    writes.back().erased_prefixes.push_back(prefix);
    for (std::size_t offset = 0; offset < encoded.size(); offset += kHistoryPieceBytes) {
      if (writes.back().values.size() == kPiecesPerCommand) writes.emplace_back();
      writes.back().values.emplace_back(fmt::format("{}{:06}", prefix, offset / kHistoryPieceBytes),
                                        encoded.substr(offset, kHistoryPieceBytes));
    }
  }
  for (const auto& [id, entry] : unused)
    writes.back().erased_prefixes.push_back(pieces_prefix(name, id));
  writes.back().values.emplace_back(kHistoryHeads.key(name), encode_json(head));
  return writes;
}

std::string encode_notes(const MirrorNotes& notes) {
  if (notes.empty()) return {};
  const auto shorten = [](const std::string& text) {
    return to_valid_utf8(text.substr(0, kNoteTextMaxBytes));
  };
  mirror_records::Notes kept;
  std::size_t size_bytes = 0;
  for (const MirrorNote& note : notes) {
    if (size_bytes > kNotesMaxBytes) {
      kept.notes.push_back(
          {note.bucket, "others",
           fmt::format("{} more are not listed", notes.size() - kept.notes.size())});
      break;
    }
    kept.notes.push_back({note.bucket, shorten(note.subject), shorten(note.detail)});
    size_bytes += encode_json(kept.notes.back()).size();
  }
  return encode_json(kept);
}

}  // namespace

Task<Result<History>> MirrorStore::fetch_history(std::string name) {
  std::string stored;
  PREDA_CO_TRY(auto head, co_await fetch_head(&context_, name, &stored));
  co_return co_await fetch_entries(&context_, std::move(name), std::move(head));
}

Task<Result<std::vector<std::string>>> MirrorStore::list_histories(std::string prefix) {
  std::vector<std::string> names;
  const auto add = [&names](const std::string& key, const std::string& /*head*/) {
    names.push_back(key.substr(kHistoryHeads.name.size()));
    return true;
  };
  PREDA_CO_CHECK(co_await visit_documents(&context_.meta, kHistoryHeads.key(prefix), &add,
                                          context_.deadline()));
  co_return names;
}

Task<Result<bool>> MirrorStore::is_latest(std::string name, std::string digest) {
  std::string stored;
  PREDA_CO_TRY(const auto head, co_await fetch_head(&context_, std::move(name), &stored));
  co_return head.digest == digest;
}

Task<Result<void>> MirrorStore::record(std::string name, NamedValues values, MirrorTimes times) {
  std::string stored;
  PREDA_CO_TRY(auto head, co_await fetch_head(&context_, name, &stored));
  const auto hash = [&values] { return digest_of(values); };
  const std::string digest = co_await run_blocking(context_.env.blocking, hash);
  std::vector<meta::StandbyDocuments> writes;
  if (std::exchange(head.digest, digest) != digest) {
    PREDA_CO_TRY(History history, co_await fetch_entries(&context_, name, head));
    const auto append = [&] {
      history.append(values, times.requested_ms, times.horizon_ms);
      return history_writes(name, head, history);
    };
    writes = co_await run_blocking(context_.env.blocking, append);
  } else if (values.empty() && head.entries.back().to_ms <= times.horizon_ms) {
    writes.emplace_back().erased_prefixes.push_back(kHistoryPieces.key(name + '/'));
    writes.back().values.emplace_back(kHistoryHeads.key(name), "");
  }
  for (meta::StandbyDocuments& documents : writes) {
    documents.expected.emplace_back(kHistoryHeads.key(name), stored);
    PREDA_CO_CHECK(co_await write(std::move(documents)));
  }
  co_return Result<void>{};
}

Task<Result<void>> MirrorStore::put_notes(std::string name, MirrorNotes notes) {
  co_return co_await put_if_changed(kMirrorNotes.key(name), encode_notes(notes));
}

Task<Result<void>> MirrorStore::put_if_changed(std::string key, std::string value) {
  PREDA_CO_TRY(const auto stored, co_await context_.meta.get_setting(key, context_.deadline()));
  if (stored.value_or("") == value) co_return Result<void>{};
  meta::StandbyDocuments documents;
  documents.values.emplace_back(std::move(key), std::move(value));
  co_return co_await write(std::move(documents));
}

Task<Result<void>> MirrorStore::write(meta::StandbyDocuments documents) {
  documents.job = context_.job;
  documents.claim = context_.claim;
  return meta::put_standby_documents(&context_.meta, std::move(documents), context_.deadline());
}

Task<Result<void>> MirrorStore::check_claim() { return write({}); }

Task<Result<MirrorNotes>> fetch_mirror_notes(meta::MetaService* meta, Instant deadline,
                                             const char* name_prefix) {
  MirrorNotes notes;
  const auto add = [&notes](const std::string& key, const std::string& text) {
    mirror_records::Notes stored;
    if (!decode_json(text, stored)) stored.notes = {{"", key, "cannot be decoded"}};
    notes.insert(notes.end(), stored.notes.begin(), stored.notes.end());
    return notes.size() < kListedNotesMax;
  };
  PREDA_CO_CHECK(co_await visit_documents(meta, kMirrorNotes.key(name_prefix), &add, deadline));
  if (notes.size() > kListedNotesMax) notes.resize(kListedNotesMax);
  co_return notes;
}

}  // namespace predastore::standby
