#include "importer/records.h"

namespace predastore::importer {

MarkedFate fate_of_marked(const ImportSpec& spec, const FinishRequest& request,
                          const ImportProgress& progress) {
  if (request.keeps_deleted) return MarkedFate::kept;
  if (request.accepts_deletes || spec.follows_emptied) return MarkedFate::removed;
  Amount all{progress.source_versions.value_or(0), progress.source_bytes.value_or(0)};
  all += progress.marked;
  const Amount one_percent{all.versions / 100, all.bytes / 100};
  if (!progress.marked.exceeds(one_percent)) return MarkedFate::removed;
  return request.accepts_differences ? MarkedFate::kept : MarkedFate::undecided;
}

}  // namespace predastore::importer
