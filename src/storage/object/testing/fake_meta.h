#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/reason.h"
#include "meta/object_service.h"
#include "meta/state/records.h"

namespace predastore::object::testing {

// Object records and layouts in maps that a test can corrupt, which the real state machine does not
// allow. Chunks of replaced objects stay until a test erases them. Serves only the requests of
// uploads and downloads; all other tests use meta::TestMeta.
class FakeMeta final : public meta::ObjectService {
 public:
  FakeMeta(Environment env, RingRecord ring, RsConfig rs)
      : Client(env, Duration::zero()), ring_(std::move(ring)) {
    bucket_.name = "bucket";
    bucket_.incarnation = Incarnation{77};
    bucket_.rs = rs;
  }

  // What the next command does: nothing and this error, or all and this error.
  std::optional<Error> refuses;
  std::optional<Error> loses_answer;
  std::size_t get_object_count = 0;
  std::size_t layouts_given_max = 0;  // by one get_object

  std::uint32_t inline_max_bytes = 0;
  Compression compression = Compression::none;

  std::map<std::string, ObjectRecord> objects;
  std::map<std::string, std::string> inline_bytes;  // by key
  std::map<std::string, ChunkLayout> layouts;       // by chunk_key

  Task<Result<meta::pb::Answer>> execute(meta::pb::Command command, meta::WriteDeadline) override {
    if (refuses) co_return *std::exchange(refuses, std::nullopt);
    meta::pb::Answer answer;
    PREDA_CO_CHECK(apply(command, answer));
    if (loses_answer) co_return *std::exchange(loses_answer, std::nullopt);
    co_return answer;
  }
  Task<Result<void>> query(meta::pb::Query request, Instant,
                           meta::pb::QueryAnswer& answer) override {
    co_return read(request, answer);
  }

 private:
  struct Upload {
    meta::pb::Upload record;
    std::map<std::uint32_t, meta::pb::Part> parts;
  };

  Result<void> apply(const meta::pb::Command& command, meta::pb::Answer& answer) {
    if (command.has_put_object()) {
      const auto& put = command.put_object();
      if (put.precondition().if_none_match_any() && objects.contains(put.key()))
        return make_error(Reason::if_none_match);
      keep(put.layouts());
      inline_bytes[put.key()] = put.inline_bytes();
      *answer.mutable_object() = put.object();
      answer.mutable_object()->set_last_modified_ms(++time_);
      objects[put.key()] = meta::from_message(answer.object()).value();
    } else if (command.has_create_upload()) {
      *answer.mutable_upload() = command.create_upload().upload();
      answer.mutable_upload()->set_incarnation(bucket_.incarnation.value());
      uploads_[answer.upload().upload_id()].record = answer.upload();
    } else if (command.has_put_part()) {
      const auto& put = command.put_part();
      keep(put.layouts());
      uploads_[put.upload_id()].parts[put.part().part_number()] = put.part();
      *answer.mutable_part()->mutable_part() = put.part();
    } else if (command.has_complete_upload()) {
      const auto& complete = command.complete_upload();
      ObjectRecord& record = objects[complete.key()] = {};
      for (const auto& named : complete.parts()) {
        const auto& part = uploads_[complete.upload_id()].parts[named.part_number()];
        record.parts.push_back(meta::from_message(part).value());
        record.size_bytes += part.size_bytes();
      }
      record.encryption = meta::from_message(uploads_[complete.upload_id()].record)->encryption;
      uploads_.erase(complete.upload_id());
      *answer.mutable_object() = meta::to_message(record);
    } else {
      return make_error(ErrorCode::Unsupported, "FakeMeta does not serve this command");
    }
    return {};
  }

  Result<void> read(const meta::pb::Query& request, meta::pb::QueryAnswer& answer) {
    if (request.has_get_object()) return read(request.get_object(), *answer.mutable_object());
    if (request.has_write_context()) {
      if (request.write_context().bucket() != bucket_.name) return make_error(Reason::no_bucket);
      auto& context = *answer.mutable_write_context();
      *context.mutable_bucket() = meta::to_message(bucket_);
      *context.mutable_ring() = meta::to_message(ring_);
      context.set_write_epoch(3);
      context.set_compression(static_cast<std::uint32_t>(compression));
      context.set_inline_max_bytes(inline_max_bytes);
      context.set_feature_level(static_cast<std::uint32_t>(kBuildFeatureLevel));
    } else if (request.has_cluster_state()) {
      answer.mutable_cluster_state()->set_feature_level(
          static_cast<std::uint32_t>(kBuildFeatureLevel));
    } else if (request.has_get_upload()) {
      const auto found = uploads_.find(request.get_upload().upload_id());
      if (found == uploads_.end()) return make_error(Reason::no_upload);
      *answer.mutable_upload() = found->second.record;
    } else if (request.has_layouts_of()) {
      auto& named = *answer.mutable_named_layouts();
      named.set_write_epoch(3);
      named.set_write_epochs(1440);
      for (const std::string& key : request.layouts_of().chunk_keys()) {
        if (layouts.contains(key)) *named.add_layouts() = meta::to_message(layouts.at(key));
      }
    } else {
      return make_error(ErrorCode::Unsupported, "FakeMeta does not serve this query");
    }
    return {};
  }

  Result<void> read(const meta::pb::GetObject& request, meta::pb::ObjectAnswer& out) {
    ++get_object_count;
    const auto found = objects.find(request.key());
    if (found == objects.end()) return make_error(Reason::no_key);
    *out.mutable_object() = meta::to_message(found->second);
    const std::uint64_t first = request.first_byte();
    const std::uint64_t last = request.last_byte();
    std::uint64_t begin = 0;
    for (const ObjectPart& part : found->second.parts) {
      if (part.is_inline()) {
        if (first <= last) out.set_inline_bytes(inline_bytes.at(request.key()));
        continue;
      }
      const std::uint64_t step = part.plain_bytes_per_chunk();
      for (std::uint64_t at = 0, i = 0; at < part.size_bytes; at += step, ++i) {
        const std::uint64_t end = std::min(at + step, part.size_bytes);
        if (begin + at > last || begin + end <= first) continue;
        const ChunkIndex index{
            static_cast<std::uint32_t>(std::uint64_t{part.part_number.value()} << 16 | i)};
        *out.add_layouts() = meta::to_message(layouts.at(chunk_key(part.object_id, index)));
      }
      begin += part.size_bytes;
    }
    layouts_given_max = std::max(layouts_given_max, static_cast<std::size_t>(out.layouts_size()));
    return {};
  }

  void keep(const google::protobuf::RepeatedPtrField<meta::pb::Layout>& messages) {
    for (const meta::pb::Layout& message : messages) {
      const ChunkLayout layout = meta::from_message(message).value();
      layouts[chunk_key(layout.object_id, layout.chunk_index)] = layout;
    }
  }

  BucketRecord bucket_;
  RingRecord ring_;
  std::map<std::string, Upload> uploads_;
  std::int64_t time_ = 0;
};

}  // namespace predastore::object::testing
