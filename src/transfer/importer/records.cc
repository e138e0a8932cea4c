#include "importer/records.h"

namespace predastore::importer {

MarkedAction action_for_marked(const ImportSpec& spec, const FinishRequest& request,
                               const ImportProgress& progress) {
  if (request.keeps_deleted) return MarkedAction::keep;
  if (request.accepts_deletes || spec.follows_emptied) return MarkedAction::remove;
  Amount all{progress.source_versions.value_or(0), progress.source_bytes.value_or(0)};
  all += progress.marked;
  const Amount one_percent{all.versions / 100, all.bytes / 100};
  if (!progress.marked.exceeds(one_percent)) return MarkedAction::remove;
  return request.accepts_differences ? MarkedAction::keep : MarkedAction::undecided;
}

}  // namespace predastore::importer
