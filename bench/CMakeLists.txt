# The machine's own limits, for scripts/bench; built on demand.
add_executable(bench_baseline EXCLUDE_FROM_ALL baseline.cc)
target_link_libraries(bench_baseline PRIVATE predastore_erasure predastore_digest)
set_target_properties(bench_baseline PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# A required test needs this generator, so it uses a precompiled header.
predastore_optimize(bench_repair_multiply warm meta)
