#include "events/message.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/assert.h"
#include "base/utf8.h"
#include "meta/feed.pb.h"
#include "model/storage_class.h"
#include "s3wire/dates.h"

namespace predastore::events {
namespace {

using meta::ChangeKind;
using meta::pb::Change;
using meta::pb::Feed;

constexpr std::size_t kTypicalRecordBytes = 1024;
// AWS's principal and address for a change that no S3 request caused.
constexpr std::string_view kServicePrincipal = "s3.amazonaws.com";

ChangeKind kind_of_change(const Change& change) { return static_cast<ChangeKind>(change.kind()); }

template <class... Kinds>
bool has_kind(const Change& change, Kinds... kinds) {
  return ((kind_of_change(change) == kinds) || ...);
}

bool creates_object(const Change& change) {
  return !change.is_delete_marker() &&
         has_kind(change, ChangeKind::put, ChangeKind::post, ChangeKind::copy,
                  ChangeKind::multipart_upload, ChangeKind::imported);
}

bool is_expiration(const Change& change) {
  return has_kind(change, ChangeKind::expiration, ChangeKind::expiration_marker);
}

bool removes_object(const Change& change) {
  return is_expiration(change) || has_kind(change, ChangeKind::removal, ChangeKind::delete_marker);
}

std::string_view stored_header(const Change& change, std::string_view name) {
  for (const meta::pb::Pair& header : change.details().headers()) {
    if (header.key() == name) return header.value();
  }
  return {};
}

// MinIO identifies a user by name.
std::string_view minio_principal(std::string_view arn) {
  if (arn == kAnonymousPrincipal) return {};
  return arn.find(":user/") == std::string_view::npos ? arn : arn.substr(arn.rfind('/') + 1);
}

// Both are form encodings, in which a space is "+".
std::string encode_event_key(std::string_view key, MessageFormat format) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  const std::string_view kept = format == MessageFormat::aws ? "-_.*/" : "-_.~";
  std::string out;
  out.reserve(key.size());
  for (const char c : key) {
    const auto byte = static_cast<unsigned char>(c);
    if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
        kept.find(c) != std::string_view::npos)
      out += c;
    else if (c == ' ')
      out += '+';
    else
      out += {'%', kDigits[byte >> 4U], kDigits[byte & 15U]};
  }
  return out;
}

std::string canonical_metadata_header(std::string_view name) {
  std::string header = "X-Amz-Meta-";
  for (const char c : name) {
    const bool is_initial = header.back() == '-' && c >= 'a' && c <= 'z';
    header += is_initial ? static_cast<char>(c - 'a' + 'A') : c;
  }
  return header;
}

// Appends to one string, because a JSON tree would cost dozens of allocations for each event.
class MessageWriter {
 public:
  MessageWriter(const Feed& feed, std::size_t record_count) : feed_(feed) {
    out_.reserve(record_count * kTypicalRecordBytes);
  }

  void test_event(const Change& change) {
    text(R"({"Service":"Amazon S3","Event":"s3:TestEvent","Time":)", s3::iso8601(change.time_ms()));
    text(R"(,"Bucket":)", feed_.bucket());
    text(R"(,"RequestId":)", change.cause().request_id());
    out_ += R"(,"HostId":"predastore"})";
  }

  void message(std::span<const Change* const> changes, std::uint32_t subscription,
               MessageFormat format) {
    out_ += '{';
    if (format == MessageFormat::minio) {
      const Change& first = *changes.front();
      text(R"("EventName":)", "s3:", event_name(kind_of_change(first), format));
      text(R"(,"Key":)", feed_.bucket(), "/", first.key());
      out_ += ',';
    }
    out_ += R"("Records":[)";
    for (const Change* change : changes) {
      std::string_view rule_id;
      for (const meta::pb::FeedMatch& match : change->matches()) {
        if (match.subscription() == subscription) rule_id = match.rule_id();
      }
      record(*change, rule_id, format);
      out_ += ',';
    }
    out_.back() = ']';
    out_ += '}';
  }

  void record(const Change& change, std::string_view rule_id, MessageFormat format) {
    const std::string key = encode_event_key(change.key(), format);
    if (format == MessageFormat::aws)
      aws_record(key, change, rule_id);
    else
      minio_record(key, change, rule_id);
  }

  void minio_record(std::string_view key, const Change& change, std::string_view rule_id) {
    const std::string_view principal = minio_principal(change.cause().principal());
    out_ += R"({"eventVersion":"2.0","eventSource":"minio:s3")";
    region_and_time(change);
    text(R"(,"eventName":)", "s3:", event_name(kind_of_change(change), MessageFormat::minio));
    text(R"(,"userIdentity":{"principalId":)", principal);
    text(R"(},"requestParameters":{"principalId":)", principal);
    text(R"(,"region":)", region());
    text(R"(,"sourceIPAddress":)", change.cause().address());
    response_and_bucket(rule_id, change, principal);
    text(R"(,"object":{"key":)", key);
    if (!removes_object(change)) {
      if (change.size_bytes() != 0) size(change);
      text(R"(,"eTag":)", change.etag());
      minio_metadata(change);
    }
    version_and_sequencer(change);
    text(R"(}},"source":{"host":)", change.cause().address());
    const std::string_view agent = change.cause().user_agent();
    text(R"(,"port":"","userAgent":)", is_expiration(change) ? "Internal: [ILM-Expiry]" : agent);
    out_ += "}}";
  }

  std::string take() && { return std::move(out_); }

 private:
  void aws_record(std::string_view key, const Change& change, std::string_view rule_id) {
    const bool is_created = creates_object(change);
    const bool is_basic =
        is_created || has_kind(change, ChangeKind::removal, ChangeKind::delete_marker);
    std::string_view principal = change.cause().principal();
    std::string_view address = change.cause().address();
    // Only a row that matches a rule stores its cause.
    if (principal.empty() && !change.matches().empty()) principal = address = kServicePrincipal;
    text(R"({"eventVersion":)", is_basic ? "2.1" : "2.3");
    out_ += R"(,"eventSource":"aws:s3")";
    region_and_time(change);
    text(R"(,"eventName":)", event_name(kind_of_change(change)));
    text(R"(,"userIdentity":{"principalId":)", principal.starts_with("arn:") ? "AWS:" : "",
         principal);
    text(R"(},"requestParameters":{"sourceIPAddress":)", address);
    response_and_bucket(rule_id, change, feed_.owner());
    text(R"(,"object":{"key":)", key);
    if (is_created || has_kind(change, ChangeKind::transition)) size(change);
    if (!removes_object(change)) text(R"(,"eTag":)", change.etag());
    version_and_sequencer(change);
    out_ += "}}";
    if (has_kind(change, ChangeKind::transition) && change.has_details()) {
      const std::string_view name = stored_header(change, kStorageClassHeader);
      text(R"(,"lifecycleEventData":{"transitionEventData":{"destinationStorageClass":)",
           name.empty() ? kStandardClass : name);
      out_ += "}}";
    }
    out_ += '}';
  }

  std::string_view region() const {
    return feed_.region().empty() ? "us-east-1" : std::string_view{feed_.region()};
  }

  void region_and_time(const Change& change) {
    text(R"(,"awsRegion":)", region());
    text(R"(,"eventTime":)", s3::iso8601(change.time_ms()));
  }

  // Closes "requestParameters", and leaves "s3" open.
  void response_and_bucket(std::string_view rule_id, const Change& change, std::string_view owner) {
    text(R"(},"responseElements":{"x-amz-request-id":)", change.cause().request_id());
    text(R"(,"x-amz-id-2":"predastore"},"s3":{"s3SchemaVersion":"1.0","configurationId":)",
         rule_id);
    text(R"(,"bucket":{"name":)", feed_.bucket());
    text(R"(,"ownerIdentity":{"principalId":)", owner);
    text(R"(},"arn":)", "arn:aws:s3:::", feed_.bucket());
    out_ += '}';
  }

  // A row without details has complete metadata only for a new object that matches a rule.
  void minio_metadata(const Change& change) {
    const bool is_complete =
        change.has_details() || (creates_object(change) && !change.matches().empty());
    if (!is_complete && change.user_metadata().empty()) return;
    std::string_view type = change.content_type();
    if (type.empty()) type = "binary/octet-stream";
    if (is_complete) text(R"(,"contentType":)", type);
    out_ += R"(,"userMetadata":{)";
    for (const meta::pb::Pair& entry : change.user_metadata())
      member(canonical_metadata_header(entry.key()), entry.value());
    for (const char* name : {"cache-control", "content-disposition", "content-encoding",
                             "content-language", "expires"}) {
      if (const auto value = stored_header(change, name); !value.empty()) member(name, value);
    }
    if (is_complete) member("content-type", type);
    out_.back() = '}';
  }

  void member(std::string_view name, std::string_view value) {
    text("", name);
    text(":", value);
    out_ += ',';
  }

  void size(const Change& change) {
    out_ += R"(,"size":)";
    out_ += std::to_string(change.size_bytes());
  }

  void version_and_sequencer(const Change& change) {
    if (!change.version_id().empty()) text(R"(,"versionId":)", change.version_id());
    text(R"(,"sequencer":)", sequencer_of(change));
  }

  // Appends `json` as it is, and then the parts as one JSON string.
  template <class... Parts>
  void text(std::string_view json, const Parts&... parts) {
    out_ += json;
    out_ += '"';
    (escape(parts), ...);
    out_ += '"';
  }

  void escape(std::string_view bytes) {
    const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
    if (std::ranges::all_of(bytes, is_plain)) {
      out_ += bytes;
      return;
    }
    for (const char c : to_valid_utf8(bytes)) {
      if (c == '"' || c == '\\') out_ += '\\';
      if (static_cast<unsigned char>(c) >= ' ')
        out_ += c;
      else
        fmt::format_to(std::back_inserter(out_), "\\u{:04x}", static_cast<unsigned char>(c));
    }
  }

  const Feed& feed_;
  std::string out_;
};

}  // namespace

std::string sequencer_of(const Change& change) {
  return fmt::format("{:016X}{:016X}", std::max(change.era(), change.sequencer_era()),
                     change.sequence());
}

std::string format_record(const Feed& feed, const Change& change, std::string_view rule_id,
                          MessageFormat format) {
  MessageWriter writer{feed, 1};
  writer.record(change, rule_id, format);
  return std::move(writer).take();
}

std::string format_listener_record(const Feed& feed, const Change& change) {
  MessageWriter writer{feed, 1};
  writer.minio_record(change.key(), change, kMinioRuleId);
  return std::move(writer).take();
}

std::string format_message(const Feed& feed, std::span<const Change* const> changes,
                           std::uint32_t subscription, MessageFormat format) {
  PREDA_ASSERT(!changes.empty());
  MessageWriter writer{feed, changes.size()};
  if (has_kind(*changes.front(), ChangeKind::test))
    writer.test_event(*changes.front());
  else
    writer.message(changes, subscription, format);
  return std::move(writer).take();
}

}  // namespace predastore::events
