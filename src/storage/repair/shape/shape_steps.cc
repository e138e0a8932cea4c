#include "repair/shape/shape_steps.h"

#include <utility>

namespace predastore::repair {
namespace {

constexpr Duration kCallTimeout = 10s;

}  // namespace

Task<Result<JobId>> make_change(Clock& clock, meta::MetaService& meta, meta::ShapeChange change) {
  PREDA_CO_TRY(const JobRecord job,
               co_await meta.change_shape(std::move(change), clock.now() + kCallTimeout));
  co_return job.id;
}

}  // namespace predastore::repair
