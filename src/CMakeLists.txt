# One static library a folder. A folder links only what the layer table in docs/internals/architecture.md allows it to see;
# tools/check_layers.py holds every #include against the same table. cmake/folders.cmake describes predastore_folder.

# What every fuzzer starts from where libFuzzer is not there.
add_library(predastore_fuzz_main OBJECT ${CMAKE_SOURCE_DIR}/tests/fuzz/standalone_main.cc)
target_link_libraries(predastore_fuzz_main PRIVATE predastore_options)

if(PREDASTORE_TESTS)
  add_library(predastore_unit_main OBJECT ${CMAKE_SOURCE_DIR}/tests/unit/main.cc)
  target_link_libraries(predastore_unit_main PUBLIC predastore_options GTest::gtest GTest::gmock)
endif()

# Builds all unit test programs and fuzzers. tests_NAME builds those of one folder.
add_custom_target(unit_tests ALL)

# ground
# As of the last configuration; in one file, so that nothing else is compiled anew with each commit or release.
execute_process(COMMAND git rev-parse --short=10 HEAD WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} OUTPUT_VARIABLE commit
                OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(commit)
  set(commit "+${commit}")
endif()
set_source_files_properties(${CMAKE_CURRENT_SOURCE_DIR}/common/base/build_name.cc PROPERTIES COMPILE_DEFINITIONS
                            "PREDASTORE_VERSION=\"${PROJECT_VERSION}\";PREDASTORE_COMMIT=\"${commit}\"")
predastore_folder(base LINKS fmt::fmt Boost::json)
predastore_folder(digest USES base LINKS OpenSSL::Crypto PkgConfig::ISAL PkgConfig::XXHASH)
predastore_folder(env USES base digest LINKS PkgConfig::URING)
predastore_folder(telemetry READS_TIMES USES base)
predastore_folder(crypto USES base digest env LINKS OpenSSL::SSL)
predastore_folder(model USES base digest)
# domain
predastore_folder(ring USES model digest)
predastore_folder(erasure USES model LINKS PkgConfig::ISAL)
predastore_folder(segment USES model digest LINKS PkgConfig::LZ4 PkgConfig::ZSTD library::snappy)
# plumbing
predastore_folder(kv USES model env telemetry LINKS library::rocksdb)
predastore_folder(http READS_TIMES USES model env telemetry crypto LINKS OpenSSL::SSL)
predastore_folder(s3wire READS_TIMES USES http model env digest crypto LINKS Boost::json library::pugixml)
predastore_folder(outbound USES http env LINKS PkgConfig::CURL OpenSSL::SSL library::boost_url)
predastore_folder(s3client USES outbound s3wire http model env digest LINKS library::pugixml)
predastore_folder(net USES model env telemetry crypto LINKS PkgConfig::NGTCP2 PkgConfig::NGTCP2_GNUTLS PkgConfig::GNUTLS OpenSSL::SSL)
predastore_folder(rpc USES net model env telemetry digest)
set_source_files_properties(metadata/raft/log/log_golden_test.cc PROPERTIES COMPILE_DEFINITIONS
                            PREDASTORE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
predastore_folder(raft LONG_TESTS USES rpc model env telemetry digest)
# services
include(${CMAKE_SOURCE_DIR}/cmake/messages.cmake)
predastore_folder(meta LONG_TESTS USES raft kv ring rpc model env telemetry digest LINKS predastore_meta_messages)
set_source_files_properties(storage/shard/store/shard_golden_test.cc storage/shard/drives/drive_identity_test.cc PROPERTIES COMPILE_DEFINITIONS
                            PREDASTORE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
predastore_folder(shard LONG_TESTS USES kv rpc segment model env telemetry digest)
# pipeline and use cases
predastore_folder(chunk USES shard ring erasure segment model env telemetry digest)
set_source_files_properties(storage/object/encryption_vectors_test.cc PROPERTIES COMPILE_DEFINITIONS PREDASTORE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
predastore_folder(object USES chunk meta model env telemetry digest crypto)
predastore_folder(access USES meta model env telemetry digest crypto LINKS Boost::json TEST_USES kv)
predastore_folder(kms COLD USES outbound object s3wire meta rpc http model env telemetry digest crypto LINKS Boost::json TEST_USES kv)
predastore_folder(jobs COLD USES meta rpc model env telemetry TEST_USES chunk)
predastore_folder(repair COLD USES jobs chunk meta shard ring segment model env telemetry digest)
predastore_folder(lifecycle COLD USES s3wire repair chunk meta model env LINKS Boost::json)
predastore_folder(events USES s3wire outbound access meta model env digest LINKS Boost::json library::pugixml)
predastore_folder(notify COLD USES events outbound meta http model env telemetry digest crypto LINKS Boost::json
                  library::rdkafka library::nats library::rabbitmq TEST_USES kv)
predastore_folder(replication COLD USES events s3wire access meta model env digest LINKS Boost::json library::pugixml)
predastore_folder(activity USES rpc model env)
# control plane
set_source_files_properties(control/cluster/members/golden_replica_test.cc control/cluster/message_golden_test.cc PROPERTIES COMPILE_DEFINITIONS
                            PREDASTORE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
predastore_folder(cluster COLD USES lifecycle repair object chunk meta shard raft rpc net kv ring crypto model env telemetry)
predastore_folder(backup COLD USES outbound cluster kms repair meta raft kv segment s3client model env telemetry LINKS Boost::json)
predastore_folder(journal COLD USES backup cluster kms meta raft rpc ring erasure crypto model env telemetry digest)
# faces
predastore_folder(s3 READS_TIMES USES replication events s3wire lifecycle kms object access http model env telemetry digest LINKS Boost::json library::pugixml
                  PkgConfig::ZLIB TEST_USES meta kv)
predastore_folder(iam COLD USES s3 outbound access model env telemetry LINKS Boost::json OpenSSL::Crypto PkgConfig::CJOSE)
predastore_folder(importer COLD USES events outbound s3 s3client lifecycle kms repair object access meta rpc http crypto model env telemetry digest
                  LINKS Boost::json library::pugixml PkgConfig::LIBZIP TEST_USES kv)
predastore_folder(standby COLD USES replication importer events outbound s3 s3client lifecycle kms jobs object access meta rpc model env telemetry digest
                  LINKS Boost::json TEST_USES kv)
predastore_folder(push COLD USES replication importer events outbound s3 s3client kms jobs object meta rpc model env telemetry digest
                  LINKS Boost::json library::pugixml TEST_USES kv)
predastore_folder(admin COLD USES replication notify events activity cluster kms lifecycle object repair access meta shard http crypto model env telemetry LINKS Boost::json
                  library::prometheus-cpp)
predastore_folder(minio_admin COLD USES admin iam importer s3 cluster access crypto model env
                  LINKS Boost::json OpenSSL::Crypto PkgConfig::ARGON2)
include(${CMAKE_SOURCE_DIR}/console/embed.cmake)
predastore_folder(console COLD USES admin iam s3 outbound access meta http crypto model env telemetry LINKS predastore_console_files
                  PkgConfig::ISAL TEST_USES kv)
if(PREDASTORE_SANITIZE)
  # These folders process every byte of a test's data, and are cheap to optimize.
  foreach(folder base digest erasure segment)
    set_target_properties(predastore_${folder} PROPERTIES PREDASTORE_OPTIMIZE ON)
  endforeach()
endif()
# assembly and tools
predastore_folder(audit USES admin s3 s3wire outbound crypto model env telemetry)
predastore_folder(config COLD USES audit cluster kms access shard ring outbound crypto model env telemetry LINKS library::tomlplusplus)
predastore_folder(drives COLD USES config admin cluster repair meta shard raft rpc ring crypto model env telemetry)
predastore_folder(features COLD USES standby push replication notify events drives config admin importer journal backup cluster kms jobs object access meta shard raft rpc kv crypto model env telemetry)
predastore_folder(node USES features drives config audit console minio_admin admin importer iam s3 kms journal backup cluster repair object access chunk meta shard raft rpc net http kv crypto model env telemetry)
predastore_folder(sim LONG_TESTS USES node)
predastore_folder(cli COLD READS_TIMES USES node http shard LINKS Boost::json library::cli11)

add_executable(predastore program/bin/main.cc)
predastore_link(predastore cli)
if(NOT is_instrumented)
  target_link_libraries(predastore PRIVATE library::jemalloc)
  predastore_checked_link(predastore cli)
endif()
target_link_options(predastore PRIVATE LINKER:--gc-sections)
if(HAS_MOLD AND NOT is_instrumented)
  target_link_options(predastore PRIVATE LINKER:--icf=safe)  # for the size limit of the image
endif()
set_target_properties(predastore PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# The simulator as a program: build/release/predasim.
execute_process(COMMAND git -C ${CMAKE_SOURCE_DIR} rev-parse --short=12 HEAD OUTPUT_VARIABLE PREDASTORE_COMMIT
                OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
add_executable(predasim ${CMAKE_CURRENT_SOURCE_DIR}/program/sim/main.cc)
predastore_link(predasim sim)
predastore_optimize(predasim hot sim)
target_compile_definitions(predasim PRIVATE PREDASTORE_COMMIT="${PREDASTORE_COMMIT}")
set_target_properties(predasim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
