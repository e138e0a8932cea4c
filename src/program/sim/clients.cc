#include "sim/clients.h"

#include <algorithm>
#include <utility>

#include "base/reason.h"
#include "kms/key_service.h"
#include "object/testing/bodies.h"

namespace predastore::sim {
namespace {

constexpr Duration kPatience = 30s;

// Gives the bytes in pieces of drawn sizes, now and then slowly; may stop in the middle, as a
// client that disconnects does.
class PieceSource final : public object::BodySource {
 public:
  PieceSource(std::string bytes, Clock& clock, SimRandom& random)
      : rest_(Buffer::take(std::move(bytes))),
        clock_(clock),
        random_(random),
        whole_bytes_(rest_.size()),
        says_size_(random.below(4) != 0) {
    if (random_.below(12) == 0) breaks_below_ = random_.below(whole_bytes_ + 1);
  }
  Task<Result<Buffer>> read(std::size_t max_bytes) override {
    if (breaks_below_ && rest_.size() <= *breaks_below_)
      co_return make_error(ErrorCode::InvalidArgument, "the client is gone");
    if (random_.below(16) == 0) {
      const Duration delay = random_.between(Duration{0}, Duration{50ms});
      co_await sleep_for(clock_, delay);
    }
    std::size_t size = std::min(max_bytes, rest_.size());
    if (size > 1 && random_.below(2) == 0) size = random_.between(1, size);
    const Buffer piece = rest_.slice(0, size);
    rest_ = rest_.slice(size);
    co_return piece;
  }
  std::optional<std::uint64_t> size_bytes() const override {
    if (!says_size_) return std::nullopt;
    return whole_bytes_;
  }
  ObjectChecksum checksum() const override { return {}; }

 private:
  Buffer rest_;
  Clock& clock_;
  SimRandom& random_;
  std::uint64_t whole_bytes_;
  bool says_size_;
  std::optional<std::uint64_t> breaks_below_;
};

Task<Result<BucketRecord>> ensure_bucket(Door at, Pool pool, Instant deadline) {
  BucketRecord bucket;
  bucket.name = Clients::kBucket;
  bucket.pool = pool;
  const auto made = co_await at.node().meta().create_bucket(std::move(bucket), deadline);
  if (made || made.error().code != ErrorCode::AlreadyExists) co_return made;
  co_return co_await at.node().meta().get_bucket(Clients::kBucket, deadline);
}

// The promise of these codes is that nothing was or will be changed.
bool did_nothing(ErrorCode code) {
  switch (code) {
    case ErrorCode::NotFound:
    case ErrorCode::AlreadyExists:
    case ErrorCode::InvalidArgument:
    case ErrorCode::Conflict:
    case ErrorCode::NotLeader:
    case ErrorCode::StaleEpoch:
    case ErrorCode::NoSpace:
    case ErrorCode::Unavailable: return true;
    default: return false;
  }
}

}  // namespace

Clients::Clients(Scheduler& scheduler, Cluster& cluster, History& history, std::uint64_t seed,
                 ClientOptions options)
    : scheduler_(scheduler),
      cluster_(cluster),
      history_(history),
      options_(options),
      random_(SimRandom::derive(seed, "clients")),
      no_disk_(scheduler, seed),
      host_(scheduler, no_disk_, "clients", seed) {}

void Clients::violate(std::string what) {
  if (!violation_) violation_ = std::move(what);
}

std::string Clients::pick_key() {
  return "key-" + std::to_string(random_.below(options_.key_count));
}

std::vector<std::uint64_t> Clients::draw_sizes(bool is_multipart) {
  const auto one = [this]() -> std::uint64_t {
    switch (random_.below(6)) {
      case 0: return random_.below(3);
      case 1: return random_.below(10'000);
      case 2: return 64 * 1024 * random_.between(1, 4) + random_.below(3) - 1;
      default: return random_.below(options_.object_size_max_bytes);
    }
  };
  std::vector<std::uint64_t> sizes;
  if (is_multipart) {
    for (std::uint64_t i = random_.below(3); i > 0; --i)
      sizes.push_back(options_.part_size_min_bytes + random_.below(70'000));
  }
  sizes.push_back(one());
  return sizes;
}

Task<Result<void>> Clients::make_bucket(Instant deadline) {
  for (;;) {
    const Door at = pick();
    if (at != nullptr) {
      const Instant until = std::min(deadline, scheduler_.now() + 5s);
      const auto done = start_call(at->calls, ensure_bucket(at, options_.pool, until));
      while (!done->has_value() && scheduler_.now() < until + 1s)
        co_await sleep_for(host_.clock, 20ms);
      if (const auto& bucket = *done; bucket && *bucket) {
        incarnation_ = (*bucket)->incarnation;
        co_return Result<void>{};
      }
    }
    if (scheduler_.now() >= deadline)
      co_return make_error(ErrorCode::TimedOut, "the bucket could not be made");
    co_await sleep_for(host_.clock, 100ms);
  }
}

Task<void> Clients::work(Instant until) {
  TaskGroup clients(host_.process.executor(), host_.clock);
  for (std::size_t i = 0; i < options_.client_count; ++i) clients.spawn(one_client(until));
  (void)co_await clients.join();
}

Task<void> Clients::one_client(Instant until) {
  while (scheduler_.now() < until) {
    const Door at = pick();
    const std::string key = pick_key();
    if (at != nullptr) {
      const std::uint64_t choice = random_.below(20);
      const bool only_if_absent = options_.conditions && random_.below(4) == 0;
      if (choice < 7) {
        at.calls().spawn(put(at, key, only_if_absent));
      } else if (choice < 15) {
        at.calls().spawn(read(at, key));
      } else if (choice < 17 && options_.deletes) {
        at.calls().spawn(erase(at, key));
      } else if (choice < 18 && options_.lists) {
        at.calls().spawn(list(at));
      } else if (choice < 20 && options_.multipart) {
        at.calls().spawn(upload(at, key));
      }
    }
    const Duration pause = random_.between(Duration{1ms}, options_.pause_max);
    co_await sleep_for(host_.clock, pause);
  }
}

void Clients::tell(const Door& at, const std::string& key, const RegisterOperation& operation,
                   const std::string& outcome) const {
  if (!on_event) return;
  using Kind = RegisterOperation::Kind;
  const char* kind = operation.kind == Kind::write   ? "write"
                     : operation.kind == Kind::erase ? "delete"
                                                     : "read";
  on_event(key + " " + kind + " of " + std::to_string(operation.value) + " at " +
           at->host.process.name() + (at->is_dead ? " (dead)" : "") + " since " +
           std::to_string(static_cast<double>(operation.begin) / 1e9 - 1000) + ": " + outcome);
}

void Clients::conclude(const Door& at, const std::string& key, std::uint64_t begun,
                       const RegisterOperation& operation, const Error* error) {
  scheduler_.note(error == nullptr ? "ok" : name_of(error->code));
  tell(at, key, operation, error == nullptr ? "ok" : error->to_string());
  if (error == nullptr && !at->is_dead) {
    history_.end(begun, moment());
  } else if (error != nullptr && !at->is_dead && did_nothing(error->code)) {
    ++counts_.refused;
    history_.strike_out(begun);
  } else {
    ++counts_.unknown;
  }
}

// A cluster has no master key at first.
Task<Result<object::NewEncryption>> Clients::encryption_of(Door at, const Version* version) {
  object::NewEncryption encryption;
  if (!options_.encrypts || version->number % 2 == 0) co_return encryption;
  const Instant deadline = scheduler_.now() + kPatience;
  const kms::KeyScope scope{kBucket, incarnation_};
  const auto key = co_await at.node().key_service().generate(scope, deadline);
  if (key) {
    encryption.record = {EncryptionMode::sse_s3, key->wrapped.wrapped_key,
                         key->wrapped.bucket_key_id};
    encryption.data_key = key->plaintext;
  } else if (key.error().code != ErrorCode::Unsupported) {
    ++counts_.refused;
    co_return key.error();
  }
  co_return encryption;
}

Task<void> Clients::put(Door at, std::string key, bool only_if_absent, Outcome outcome) {
  const Version& version = history_.make_version(key, draw_sizes(false), false);
  PieceSource source(version.content(), at.clock(), random_);
  const auto encryption = co_await encryption_of(at, &version);
  if (!encryption) {
    if (outcome) outcome->emplace(false);
    co_return;
  }
  object::PutRequest request;
  request.encryption = *encryption;
  request.bucket = kBucket;
  request.key = key;
  request.user_metadata["version"] = std::to_string(version.number);
  request.precondition.if_none_match_any = only_if_absent;
  request.body = &source;
  RegisterOperation operation;
  operation.kind = RegisterOperation::Kind::write;
  operation.value = version.number;
  operation.only_if_absent = only_if_absent;
  operation.begin = moment();
  const std::uint64_t begun = history_.begin(key, operation);
  const auto stored = co_await at.objects().put(std::move(request));
  if (stored) ++counts_.puts;
  if (outcome) outcome->emplace(stored.has_value());
  if (stored && (stored->etag != version.etag() || stored->size_bytes != version.size_bytes()))
    violate("put of " + key + " was answered with the ETag or size of something else");
  conclude(at, key, begun, operation, stored ? nullptr : &stored.error());
}

Task<void> Clients::erase(Door at, std::string key) {
  RegisterOperation operation;
  operation.kind = RegisterOperation::Kind::erase;
  operation.begin = moment();
  const std::uint64_t begun = history_.begin(key, operation);
  const Instant deadline = scheduler_.now() + kPatience;
  std::vector<std::string> keys{key};
  const auto deleted =
      co_await at.objects().remove(kBucket, std::move(keys), meta::Precondition{}, deadline);
  if (deleted) ++counts_.deletes;
  conclude(at, key, begun, operation, deleted ? nullptr : &deleted.error());
}

// Which version a record is of; a violation when it is of none of this key.
Result<std::uint64_t> Clients::number_of(const ObjectRecord& record, const std::string& key) {
  const auto found = record.user_metadata.find("version");
  const std::uint64_t number =
      found == record.user_metadata.end() ? 0 : std::strtoull(found->second.c_str(), nullptr, 10);
  const Version* version = history_.find(number);
  if (version == nullptr || version->key != key || record.etag != version->etag() ||
      record.size_bytes != version->size_bytes()) {
    violate("the record of " + key + " is of no version of it, or of two");
    return make_error(ErrorCode::Corruption, "record of no version");
  }
  return number;
}

Task<Result<std::uint64_t>> Clients::read_version(Door at, std::string key) {
  auto reader = co_await at.objects().get(kBucket, key);
  if (!reader) {
    const bool is_absent = reason_of(reader) == Reason::no_key;
    if (is_absent) co_return std::uint64_t{0};
    co_return reader.error();
  }
  PREDA_CO_TRY(const std::uint64_t number, number_of((*reader)->record(), key));
  const std::string content = history_.find(number)->content();
  ByteRange range{0, content.empty() ? 0 : content.size() - 1};
  if (!content.empty() && random_.below(3) == 0) {
    range.first = random_.below(content.size());
    range.last = random_.between(range.first, content.size() - 1);
  }
  if (content.empty()) co_return number;
  const ObjectEncryption encryption = (*reader)->record().encryption;
  if (encryption.is_encrypted()) {
    const kms::WrappedKey wrapped{encryption.bucket_key_id, encryption.wrapped_key};
    const Instant deadline = scheduler_.now() + kPatience;
    PREDA_CO_TRY(crypto::Secret data_key,
                 co_await at.node().key_service().unwrap(wrapped, deadline));
    PREDA_CO_CHECK((*reader)->unlock(std::move(data_key)));
  }
  object::testing::TextSink sink;
  PREDA_CO_CHECK(co_await (*reader)->send(range, sink));
  if (sink.text != content.substr(range.first, range.last - range.first + 1)) {
    violate("a read of " + key + " gave other bytes than were stored");
    co_return make_error(ErrorCode::Corruption, "wrong bytes");
  }
  if (encryption.is_encrypted()) ++counts_.decrypted;
  co_return number;
}

Task<void> Clients::read(Door at, std::string key, Outcome outcome) {
  RegisterOperation operation;
  operation.begin = moment();
  const auto number = co_await read_version(at, key);
  if (outcome) outcome->emplace(number.has_value());
  if (at->is_dead) co_return;
  scheduler_.note(number ? "read" : name_of(number.error().code));
  if (!number) {
    ++counts_.failed_reads;
    if (number.error().code == ErrorCode::NotFound || number.error().code == ErrorCode::Corruption)
      violate("a read of " + key + " at " + at->host.process.name() + " since " +
              std::to_string(static_cast<double>(operation.begin) / 1e9 - 1000) + " ended with " +
              number.error().to_string());
    co_return;
  }
  ++(*number == 0 ? counts_.not_found : counts_.reads);
  operation.value = *number;
  tell(at, key, operation, "ok");
  operation.end = moment();
  history_.add(key, operation);
}

// A listing is a read of every key at one moment.
Task<void> Clients::list(Door at) {
  RegisterOperation operation;
  operation.begin = moment();
  meta::ListQuery query;
  query.bucket = kBucket;
  const Instant deadline = scheduler_.now() + kPatience;
  const auto page = co_await at.objects().list(std::move(query), deadline);
  if (!page || at->is_dead) co_return;
  ++counts_.lists;
  operation.end = moment();
  std::map<std::string, std::uint64_t> listed;
  for (const meta::ListedObject& object : page->objects) {
    const auto number = number_of(object.record, object.key);
    if (!number) co_return;
    if (!listed.emplace(object.key, *number).second) violate(object.key + " is listed twice");
  }
  for (std::size_t i = 0; i < options_.key_count; ++i) {
    const std::string key = "key-" + std::to_string(i);
    operation.value = listed.contains(key) ? listed.at(key) : 0;
    history_.add(key, operation);
  }
}

Task<Result<std::vector<meta::CompletePart>>> Clients::put_parts(Door at, const Version* version,
                                                                 std::string upload_id,
                                                                 crypto::Secret data_key) {
  std::vector<meta::CompletePart> parts;
  for (std::size_t i = 0; i < version->part_sizes_bytes.size(); ++i) {
    const PartNumber number{static_cast<std::uint16_t>(i * 3 + 1)};
    for (int attempt = 0;; ++attempt) {
      PieceSource source(version->part(i), at.clock(), random_);
      object::PutPartRequest request;
      request.bucket = kBucket;
      request.key = version->key;
      request.upload_id = upload_id;
      request.part_number = number;
      request.data_key = data_key;
      request.body = &source;
      const auto stored = co_await at.objects().put_part(std::move(request));
      if (stored) {
        meta::CompletePart part;
        part.part_number = number;
        part.etag = version->part_etag(i);
        parts.push_back(std::move(part));
        break;
      }
      if (attempt == 4 || at->is_dead) co_return stored.error();
      co_await sleep_for(at.clock(), 200ms);
    }
  }
  co_return parts;
}

Task<void> Clients::upload(Door at, std::string key) {
  const Version& version = history_.make_version(key, draw_sizes(true), true);
  const auto encryption = co_await encryption_of(at, &version);
  if (!encryption) co_return;
  meta::UploadRecord record;
  record.encryption = encryption->record;
  record.bucket = kBucket;
  record.key = key;
  record.user_metadata["version"] = std::to_string(version.number);
  Instant deadline = scheduler_.now() + kPatience;
  const auto begun = co_await at.objects().create_upload(std::move(record), deadline);
  if (!begun) co_return;
  auto parts = co_await put_parts(at, &version, begun->upload_id, encryption->data_key);
  deadline = scheduler_.now() + kPatience;
  if (!parts || random_.below(8) == 0) {
    (void)co_await at.objects().abort_upload(kBucket, key, begun->upload_id, deadline);
    co_return;
  }
  RegisterOperation operation;
  operation.kind = RegisterOperation::Kind::write;
  operation.value = version.number;
  operation.begin = moment();
  const std::uint64_t begun_write = history_.begin(key, operation);
  meta::CompleteUpload complete;
  complete.bucket = kBucket;
  complete.key = key;
  complete.upload_id = begun->upload_id;
  complete.incarnation = begun->incarnation;
  complete.parts = *parts;
  for (int attempt = 0;; ++attempt) {
    deadline = scheduler_.now() + kPatience;
    const auto completed = co_await at.objects().complete_upload(complete, deadline);
    if (completed) ++counts_.uploads;
    if (completed && completed->etag != version.etag())
      violate("an upload of " + key + " was completed with the ETag of something else");
    const bool is_open = !completed && !did_nothing(completed.error().code);
    if (!is_open || attempt == 3 || at->is_dead) {
      // Refused after a try whose outcome was open: that try may still be the one that did it.
      const Error unknown = make_error(ErrorCode::TimedOut);
      const bool was_open = !completed && attempt > 0;
      conclude(at, key, begun_write, operation,
               completed  ? nullptr
               : was_open ? &unknown
                          : &completed.error());
      co_return;
    }
    co_await sleep_for(at.clock(), 300ms);
  }
}

Task<Result<void>> Clients::prove_health(std::size_t machine, Instant deadline) {
  const auto life = cluster_.life(machine);
  if (life == nullptr || !life->is_ready)
    co_return make_error(ErrorCode::Unavailable, "the node is not up");
  for (std::size_t loop = 0; loop <= life->loops.size(); ++loop) {
    const Door at{life, loop};
    PREDA_CO_CHECK(co_await repeat_until_served(at, "key-0", true, deadline));
    for (std::size_t i = 0; i < options_.key_count; ++i) {
      const std::string key = "key-" + std::to_string(i);
      PREDA_CO_CHECK(co_await repeat_until_served(at, key, false, deadline));
    }
  }
  co_return Result<void>{};
}

Task<Result<void>> Clients::repeat_until_served(Door at, std::string key, bool writes,
                                                Instant deadline) {
  const auto served = [&] { return writes ? counts_.puts : counts_.reads + counts_.not_found; };
  const std::string request = writes ? "a put" : "a read";
  for (;;) {
    const std::uint64_t before = served();
    at.calls().spawn(writes ? put(at, key, false) : read(at, key));
    while (at->calls_running() > 0 && scheduler_.now() < deadline)
      co_await sleep_for(host_.clock, 20ms);
    if (served() > before) co_return Result<void>{};
    if (scheduler_.now() >= deadline)
      co_return make_error(ErrorCode::TimedOut, request + " does not go through");
    co_await sleep_for(host_.clock, 100ms);
  }
}

Task<bool> Clients::succeeds(std::size_t machine, std::string key, bool writes) {
  const Door at{cluster_.life(machine)};
  if (at == nullptr || !at->is_ready) co_return false;
  const auto outcome = std::make_shared<std::optional<bool>>();
  at.calls().spawn(writes ? put(at, key, false, outcome) : read(at, key, outcome));
  const Instant until = scheduler_.now() + 2 * kPatience;
  while (!outcome->has_value() && !at->is_dead && scheduler_.now() < until)
    co_await sleep_for(host_.clock, 20ms);
  co_return outcome->value_or(false) && !at->is_dead;
}

}  // namespace predastore::sim
