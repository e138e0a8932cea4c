#pragma once

#include <string>

#include "admin/api/status.h"

namespace predastore::cli {

// `summary`, the table of nodes and the problems. Unless `shows_all`, the least important parts are
// omitted until the text fits on a screen. Critical problems and their causes always stay.
std::string status_screen(const std::string& summary, const admin::api::Status& status,
                          bool shows_all);

}  // namespace predastore::cli
