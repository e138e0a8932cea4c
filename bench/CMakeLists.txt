# The machine's own limits, for scripts/bench; built on demand.
add_executable(bench_baseline EXCLUDE_FROM_ALL baseline.cc)
predastore_compile(bench_baseline O2)
predastore_link(bench_baseline)
set_target_properties(bench_baseline PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
