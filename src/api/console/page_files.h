#pragma once

#include <span>

#include "console/embedded_files.h"
#include "http/message.h"

namespace predastore::console {

struct FileResponse {
  http::ResponseHead head{};
  Buffer body{};
};

// The response to a request for a file of the page. The body may refer to `files`.
FileResponse serve_file(const http::RequestHead& request, std::span<const EmbeddedFile> files);

// For every response that is not part of the page: browsers neither run nor embed it.
http::Headers inert_headers();

}  // namespace predastore::console
