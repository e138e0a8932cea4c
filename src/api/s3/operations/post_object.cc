#include <algorithm>
#include <optional>
#include <utility>

#include "s3/lifecycle/expiry_headers.h"
#include "s3/operations/operations.h"
#include "s3wire/checksums.h"
#include "s3wire/encryption/headers.h"
#include "s3wire/object_headers.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

std::string location_of(const Call& call) {
  const http::Headers& sent = call.exchange.request().headers;
  const std::string_view path = call.exchange.request().path();
  std::string location = call.exchange.is_tls() ? "https://" : "http://";
  location += sent.get("host");
  // The bucket is in the path, or in the host.
  location += path;
  if (!location.ends_with('/')) location += '/';
  return location + encode_uri(call.key(), true);
}

// Where the page wants its user to go; none when it is no absolute address.
std::optional<std::string> redirect_of(const Call& call, const std::string& etag) {
  const http::Headers& fields = call.headers();
  const std::string* target = fields.find("success_action_redirect");
  if (target == nullptr) target = fields.find("redirect");
  if (target == nullptr) return std::nullopt;
  const bool is_absolute = http::starts_ignoring_case(*target, "http://") ||
                           http::starts_ignoring_case(*target, "https://");
  const auto is_visible = [](char c) { return static_cast<unsigned char>(c) > 0x20 && c != 0x7f; };
  if (!is_absolute || !std::ranges::all_of(*target, is_visible)) return std::nullopt;
  const std::string url = target->substr(0, target->find('#'));
  const std::string fragment = target->substr(url.size());
  return url + (url.find('?') == std::string::npos ? "?" : "&") +
         "bucket=" + encode_uri(call.bucket(), false) + "&key=" + encode_uri(call.key(), false) +
         "&etag=" + encode_uri(quoted_etag(etag), false) + fragment;
}

}  // namespace

Task<S3Result<Reply>> post_object(Call& call) {
  if (call.key().empty()) {
    co_return S3Error{S3Code::PreconditionFailed}.with(
        "Condition", "Bucket POST must be of the enclosure-type multipart/form-data");
  }
  PREDA_CO_TRY(const ObjectRecord stored, co_await store_body(call));
  Reply reply;
  reply.headers.add("ETag", quoted_etag(stored.etag));
  add_checksum_headers(reply.headers, stored.checksum, 1);
  reply.headers.add(new_encryption_headers(stored.encryption, call.headers()));
  report_new_version(call, stored, reply);
  if (has_lifecycle(call)) co_await add_expiration_header(call, stored, reply.headers);
  if (std::optional<std::string> redirect = redirect_of(call, stored.etag)) {
    reply.status = 303;
    reply.headers.add("Location", *std::move(redirect));
    co_return reply;
  }
  const std::string location = location_of(call);
  reply.headers.add("Location", location);
  const std::string_view wanted = call.headers().get("success_action_status");
  reply.status = wanted == "200" ? 200 : wanted == "201" ? 201 : 204;
  if (reply.status == 201) {
    XmlWriter xml;
    xml.open("PostResponse")
        .element("Location", location)
        .element("Bucket", call.bucket())
        .element("Key", call.key())
        .element("ETag", quoted_etag(stored.etag))
        .close();
    reply.headers.add("Content-Type", "application/xml");
    reply.body = std::move(xml).take();
  }
  co_return reply;
}

}  // namespace predastore::s3
