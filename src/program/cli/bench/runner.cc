#include "cli/bench/runner.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <utility>

namespace predastore::cli::bench {

namespace {

constexpr std::size_t kRemovedAtOnce = 1000;
constexpr Duration kAfterError = 50ms;  // so that a server that is away is not flooded

std::uint64_t default_objects(Mode mode) {
  switch (mode) {
    case Mode::put:
    case Mode::multipart: return 0;
    case Mode::hot_key: return 1;
    case Mode::list: return 10'000;
    case Mode::remove: return 5'000;
    default: return 256;
  }
}

double overlap(Instant begin, Instant end, Instant window_begin, Instant window_end) {
  const Duration inside = std::min(end, window_end) - std::max(begin, window_begin);
  if (inside <= Duration{}) return 0;
  return static_cast<double>(inside.count()) / static_cast<double>((end - begin).count());
}

}  // namespace

Runner::Runner(Environment env, Options options) : env_(env), options_(std::move(options)) {
  run_name_ = fmt::format("{:012x}", env_.random.next_u64() >> 16);
  prepared_ = options_.objects > 0 ? options_.objects : default_objects(options_.mode);
}

std::string Runner::key_of(std::uint64_t number) const {
  return fmt::format("{}{:010}", options_.prefix, number);
}

const char* Runner::name_of(Kind kind) {
  switch (kind) {
    case Kind::get: return "get";
    case Kind::put: return "put";
    case Kind::list: return "list";
    case Kind::stat: return "stat";
    case Kind::remove:
    case Kind::remove_batch: return "delete";
    case Kind::copy: return "copy";
    case Kind::multipart: return "multipart";
    case Kind::ranged: return "ranged";
  }
  return "";
}

Runner::Work Runner::new_object(Kind kind) {
  const std::uint64_t number = next_new_++;
  return {kind, fmt::format("{}{}-{:08}", options_.prefix, run_name_, number),
          options_.sizes.draw(number)};
}

Runner::Work Runner::existing_object(Kind kind) {
  const std::uint64_t number =
      options_.is_sequential ? next_read_++ % prepared_ : env_.random.below(prepared_);
  return {kind, key_of(number), options_.sizes.draw(number)};
}

Runner::Work Runner::next_range() {
  if (!options_.is_sequential || unread_.size_bytes == 0) unread_ = existing_object(Kind::ranged);
  Work range = unread_;
  range.size_bytes = std::min(options_.range_bytes, unread_.size_bytes);
  unread_.offset_bytes += range.size_bytes;
  unread_.size_bytes -= range.size_bytes;
  if (!options_.is_sequential) range.offset_bytes = env_.random.below(unread_.size_bytes + 1);
  return range;
}

Runner::Work Runner::next_copy() {
  Work work = existing_object(Kind::copy);
  work.source_key = std::exchange(work.key, new_object(Kind::copy).key);
  return work;
}

Runner::Work Runner::next_removal() {
  if (options_.batch_keys == 1) return {Kind::remove, key_of(next_removed_++), 0};
  Work work{Kind::remove_batch, "", 0};
  while (work.keys.size() < options_.batch_keys && next_removed_ < prepared_)
    work.keys.push_back(key_of(next_removed_++));
  return work;
}

// The shares of warp: 45 % GET, 30 % HEAD, 15 % PUT, 10 % DELETE. What is deleted was put by this
// run and is read by nobody.
Runner::Work Runner::mixed_work() {
  const std::uint64_t at = env_.random.below(100);
  if (at < 45) return existing_object(Kind::get);
  if (at < 75) return existing_object(Kind::stat);
  if (at < 90 || own_.empty()) return new_object(Kind::put);
  Work work{Kind::remove, own_.back(), 0};
  own_.pop_back();
  return work;
}

bool Runner::next_work(Work* work) {
  switch (options_.mode) {
    case Mode::get: *work = existing_object(Kind::get); return true;
    case Mode::put: *work = new_object(Kind::put); return true;
    case Mode::mixed: *work = mixed_work(); return true;
    case Mode::list: *work = Work{Kind::list, "", 0}; return true;
    case Mode::stat: *work = existing_object(Kind::stat); return true;
    case Mode::remove:
      if (next_removed_ == prepared_) return false;
      *work = next_removal();
      return true;
    case Mode::multipart: *work = new_object(Kind::multipart); return true;
    case Mode::copy: *work = next_copy(); return true;
    case Mode::ranged: *work = next_range(); return true;
    case Mode::hot_key: *work = Work{Kind::get, key_of(0), options_.sizes.draw(0)}; return true;
  }
  return false;
}

Task<Result<Done>> Runner::perform(Worker* worker, Work work) {
  Operations& operations = worker->operations;
  switch (work.kind) {
    case Kind::get: co_return co_await operations.get(work.key);
    case Kind::put: co_return co_await operations.put(work.key, work.size_bytes);
    case Kind::list: co_return co_await operations.list(&worker->place);
    case Kind::stat: co_return co_await operations.stat(work.key);
    case Kind::remove: co_return co_await operations.remove(work.key);
    case Kind::remove_batch: co_return co_await operations.remove_all(std::move(work.keys));
    case Kind::copy: co_return co_await operations.copy(work.source_key, work.size_bytes, work.key);
    case Kind::multipart: co_return co_await operations.put_multipart(work.key, work.size_bytes);
    case Kind::ranged:
      co_return co_await operations.get_range(work.key, work.offset_bytes, work.size_bytes);
  }
  co_return make_error(ErrorCode::Internal, "unknown benchmark operation");
}

Instant Runner::next_due() {
  if (options_.rate_per_s <= 0) return env_.clock.now();
  const double seconds = static_cast<double>(due_++) / options_.rate_per_s;
  return loop_begin_ + Duration(static_cast<std::int64_t>(seconds * 1e9));
}

void Runner::count_second(const Result<Done>& done) {
  const auto index = static_cast<std::size_t>((env_.clock.now() - loop_begin_) / Duration{1s});
  if (results_.seconds.size() <= index) results_.seconds.resize(index + 1);
  Second& second = results_.seconds[index];
  if (done) {
    ++second.done;
  } else if (done.error().code == ErrorCode::Unavailable) {
    ++second.refused;
  } else {
    ++second.failed;
  }
}

void Runner::account(const Work& work, Instant due, Instant begun, const Result<Done>& done) {
  const Instant now = env_.clock.now();
  last_response_at_ = now;
  const double share = overlap(begun, now, window_begin_, window_end_);
  const bool is_sample = due >= window_begin_ && due < window_end_;
  if (share <= 0 && !is_sample) return;
  OperationResult& result = results_.operations[name_of(work.kind)];
  if (!done) {
    ++result.errors;
    ++results_.errors[done.error().detail];
    return;
  }
  result.requests += share;
  result.bytes += share * static_cast<double>(done->bytes);
  result.items += share * static_cast<double>(done->items);
  if (!is_sample) return;
  result.latency.record(now - due);
  result.first_byte.record(done->first_byte);
}

Task<void> Runner::work(Worker* worker) {
  while (true) {
    const Instant due = next_due();
    if (due >= window_end_) break;
    if (due > env_.clock.now()) co_await sleep_until(env_.clock, due);
    // All connections were busy. A client with a time-out has given this request up by now.
    if (options_.timeout > Duration{} && env_.clock.now() - due > options_.timeout) continue;
    Work work;
    const bool is_full = options_.requests_max > 0 && started_ >= options_.requests_max;
    if (is_full || !next_work(&work)) {
      is_exhausted_ = true;
      break;
    }
    const Instant begun = env_.clock.now();
    if (due >= window_begin_) ++started_;
    Work copy = work;
    const Result<Done> done = co_await perform(worker, std::move(copy));
    account(work, due, begun, done);
    count_second(done);
    if (!done) {
      co_await sleep_for(env_.clock, kAfterError);
      continue;
    }
    ++progress_requests_;
    progress_bytes_ += static_cast<double>(done->bytes);
    if (work.kind == Kind::put || work.kind == Kind::multipart || work.kind == Kind::copy)
      own_.push_back(work.key);
  }
}

Task<void> Runner::prepare_some(Worker* worker) {
  while (next_prepared_ < prepared_ && prepare_error_.empty()) {
    const std::uint64_t number = next_prepared_++;
    const Result<Done> done =
        co_await worker->operations.put(key_of(number), options_.sizes.draw(number));
    if (!done) prepare_error_ = done.error().detail;
    ++progress_requests_;
    if (done) progress_bytes_ += static_cast<double>(done->bytes);
  }
}

Task<Result<void>> Runner::prepare() {
  for (const std::string& text : options_.endpoints) {
    PREDA_CO_TRY(Endpoint endpoint, parse_endpoint(text));
    endpoints_.push_back(std::move(endpoint));
  }
  for (std::uint32_t i = 0; i < options_.concurrency; ++i)
    workers_.push_back(
        std::make_unique<Worker>(env_, options_, pattern_, endpoints_[i % endpoints_.size()]));
  if (options_.is_prepared) co_return Result<void>{};
  PREDA_CO_CHECK(co_await workers_.front()->operations.create_bucket());
  TaskGroup group(env_.executor, env_.clock);
  for (const auto& worker : workers_) group.spawn(prepare_some(worker.get()));
  static_cast<void>(co_await group.join());
  if (!prepare_error_.empty())
    co_return make_error(ErrorCode::Unavailable,
                         "cannot create the benchmark objects: " + prepare_error_);
  co_return Result<void>{};
}

Task<void> Runner::clean_up() {
  if (options_.keep) co_return;
  std::vector<std::string> keys = std::move(own_);
  if (!options_.is_prepared)
    for (std::uint64_t i = next_removed_; i < prepared_; ++i) keys.push_back(key_of(i));
  for (std::size_t at = 0; at < keys.size(); at += kRemovedAtOnce) {
    const auto begin = keys.begin() + static_cast<std::ptrdiff_t>(at);
    const auto count = std::min(kRemovedAtOnce, keys.size() - at);
    std::vector<std::string> some(begin, begin + static_cast<std::ptrdiff_t>(count));
    const Result<Done> removed = co_await workers_.front()->operations.remove_all(std::move(some));
    if (!removed) {
      fmt::print(stderr, "bench: failed to delete the benchmark objects: {}\n",
                 removed.error().detail);
      co_return;
    }
  }
}

Task<void> Runner::report_progress() {
  double bytes_before = 0;
  std::uint64_t requests_before = 0;
  while (!is_done_) {
    co_await sleep_for(env_.clock, 1s);
    fmt::print(stderr, "\r{:>10.1f} MiB/s {:>9} requests/s {:>10} requests ",
               (progress_bytes_ - bytes_before) / (1 << 20), progress_requests_ - requests_before,
               progress_requests_);
    std::fflush(stderr);
    bytes_before = progress_bytes_;
    requests_before = progress_requests_;
  }
  fmt::print(stderr, "\r{:60}\r", "");
}

Task<Result<Results>> Runner::run() {
  TaskGroup progress(env_.executor, env_.clock);
  if (options_.show_progress) progress.spawn(report_progress());
  const Result<void> prepared = co_await prepare();
  if (prepared) {
    loop_begin_ = env_.clock.now();
    window_begin_ = loop_begin_ + options_.warm_up;
    window_end_ = window_begin_ + options_.duration;
    TaskGroup group(env_.executor, env_.clock);
    for (const auto& worker : workers_) group.spawn(work(worker.get()));
    static_cast<void>(co_await group.join());
    if (is_exhausted_) window_end_ = std::min(window_end_, last_response_at_);
    results_.measured = std::max(window_end_ - window_begin_, Duration{});
    if (options_.show_progress) fmt::print(stderr, "\rcleaning up{:50}\r", "");
    co_await clean_up();
  }
  is_done_ = true;
  static_cast<void>(co_await progress.join());
  if (!prepared) co_return prepared.error();
  co_return std::move(results_);
}

}  // namespace predastore::cli::bench
