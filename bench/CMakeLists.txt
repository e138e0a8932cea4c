# The machine's own limits, for scripts/bench; built on demand.
add_executable(bench_baseline EXCLUDE_FROM_ALL baseline.cc)
target_link_libraries(bench_baseline PRIVATE predastore_erasure predastore_digest)
set_target_properties(bench_baseline PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# Generates the objects of `scripts/bench size` and of e2e/size.
add_executable(bench_multiply EXCLUDE_FROM_ALL multiply.cc)
predastore_link(bench_multiply meta shard)
predastore_optimize(bench_multiply warm meta)
set_target_properties(bench_multiply PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
