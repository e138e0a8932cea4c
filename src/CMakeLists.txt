# The groups of src/, from the bottom up, and one static library for each of their folders (cmake/folders.cmake).
# A folder includes only the folders after its USES, which must be declared before it. tools/check_layers.py checks this, and
# generates the layer table of docs/internals/architecture.md.

# What every fuzzer starts from where libFuzzer is not there.
add_library(predastore_fuzz_main OBJECT ${CMAKE_SOURCE_DIR}/tests/fuzz/standalone_main.cc)
target_link_libraries(predastore_fuzz_main PRIVATE predastore_options)

if(PREDASTORE_TESTS)
  add_library(predastore_unit_main OBJECT ${CMAKE_SOURCE_DIR}/tests/unit/main.cc)
  target_link_libraries(predastore_unit_main PUBLIC predastore_options GTest::gtest GTest::gmock)
endif()

# Builds all unit test programs and fuzzers. tests_NAME builds those of one folder.
add_custom_target(unit_tests ALL)

# Only one file depends on the version, so that a commit recompiles nothing else.
include(${CMAKE_SOURCE_DIR}/cmake/commit.cmake)
set_source_files_properties(${CMAKE_CURRENT_SOURCE_DIR}/common/base/build_name.cc PROPERTIES COMPILE_DEFINITIONS
                            "PREDASTORE_VERSION=\"${PROJECT_VERSION}\";PREDASTORE_COMMIT=\"${commit_suffix}\"")
set_source_files_properties(
  metadata/raft/log/log_golden_test.cc storage/shard/store/shard_golden_test.cc storage/shard/drives/drive_identity_test.cc
  storage/object/encryption_vectors_test.cc control/cluster/members/golden_replica_test.cc control/cluster/message_golden_test.cc
  program/node/later_messages_golden_test.cc transfer/volume/volume_test.cc
  PROPERTIES COMPILE_DEFINITIONS PREDASTORE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")

predastore_group(common)
predastore_folder(base LINKS fmt::fmt Boost::json)
predastore_folder(digest USES base LINKS OpenSSL::Crypto PkgConfig::ISAL PkgConfig::XXHASH)
predastore_folder(model USES digest base)
predastore_folder(env USES digest base LINKS PkgConfig::URING)
predastore_folder(telemetry READS_TIMES USES model base)
predastore_folder(crypto USES env model digest base LINKS OpenSSL::SSL PkgConfig::GFSHARE)
predastore_folder(ring USES model digest base)
predastore_folder(erasure USES model base LINKS PkgConfig::ISAL)
predastore_folder(kv USES telemetry env digest base LINKS library::rocksdb)

predastore_group(network)
predastore_folder(http READS_TIMES USES crypto telemetry env base LINKS OpenSSL::SSL)
predastore_folder(s3wire READS_TIMES USES http model crypto env digest base LINKS Boost::json library::pugixml)
predastore_folder(outbound WARM USES http env base LINKS PkgConfig::CURL OpenSSL::SSL library::boost_url)
predastore_folder(s3client WARM USES outbound s3wire model env digest base LINKS library::pugixml)
predastore_folder(net USES model crypto telemetry env digest base
                  LINKS PkgConfig::NGTCP2_GNUTLS PkgConfig::NGTCP2 PkgConfig::GNUTLS OpenSSL::SSL)
foreach(program test_net checked_test_net)
  if(TARGET ${program})
    target_link_options(${program} PRIVATE LINKER:--wrap=ngtcp2_conn_read_pkt_versioned)  # for quic_key_update_test.cc
  endif()
endforeach()
predastore_folder(rpc USES net telemetry env base)

predastore_group(metadata)
predastore_folder(raft WARM LONG_TESTS USES rpc model telemetry env digest base)
include(${CMAKE_SOURCE_DIR}/cmake/messages.cmake)
predastore_folder(meta WARM LONG_TESTS USES raft rpc kv ring model telemetry env digest base LINKS predastore_meta_messages)
predastore_folder(jobs COLD USES meta model telemetry env base)

predastore_group(storage)
predastore_folder(segment USES model digest base LINKS PkgConfig::LZ4 PkgConfig::ZSTD library::snappy)
predastore_folder(shard WARM LONG_TESTS USES segment rpc kv model telemetry env digest base)
predastore_folder(chunk WARM USES shard segment erasure ring model telemetry env digest base)
predastore_folder(object WARM USES chunk meta model crypto telemetry env digest base)
predastore_folder(repair COLD USES chunk shard segment jobs meta ring model telemetry env digest base)
predastore_folder(lifecycle COLD USES repair chunk jobs meta s3wire model env digest base LINKS Boost::json)

predastore_group(security)
predastore_folder(access WARM USES meta s3wire http model crypto telemetry env digest base LINKS Boost::json)
predastore_folder(kms COLD USES object meta rpc outbound s3wire model crypto telemetry env digest base LINKS Boost::json)

predastore_group(control)
predastore_folder(activity WARM USES rpc model env base)
predastore_folder(cluster COLD USES lifecycle repair object chunk shard jobs meta raft rpc net kv ring model crypto telemetry env
                  digest base)
predastore_folder(backup COLD USES cluster kms repair segment meta raft s3client outbound model telemetry env digest base
                  LINKS Boost::json)
predastore_folder(journal COLD USES backup cluster kms meta raft rpc kv erasure ring model crypto telemetry env digest base)

predastore_group(transfer)
predastore_folder(events WARM USES access meta outbound s3wire http model telemetry env digest base
                  LINKS Boost::json library::pugixml library::rdkafka library::nats library::rabbitmq
                  library::hiredis)
predastore_folder(volume COLD USES model crypto env digest base
                  LINKS Boost::json OpenSSL::Crypto PkgConfig::ISAL PkgConfig::XXHASH library::highwayhash library::mpack)
predastore_folder(copy COLD USES volume events kms access lifecycle repair object jobs meta rpc s3client outbound s3wire http model
                  crypto telemetry env digest base
                  LINKS Boost::json library::pugixml)
predastore_folder(importer COLD USES copy volume access jobs meta model crypto telemetry env digest base
                  LINKS Boost::json PkgConfig::LIBZIP)
predastore_folder(replication COLD USES copy events access meta s3client s3wire model telemetry env digest base
                  LINKS Boost::json library::pugixml)
predastore_folder(standby COLD USES copy events kms access lifecycle object jobs meta s3wire model telemetry env digest
                  base
                  LINKS Boost::json)

predastore_group(api)
predastore_folder(s3 WARM READS_TIMES USES standby replication events kms access lifecycle object meta s3wire http model telemetry env
                  digest base
                  LINKS Boost::json library::pugixml PkgConfig::ZLIB)
predastore_folder(iam COLD USES s3 access outbound s3wire telemetry env base LINKS Boost::json OpenSSL::Crypto PkgConfig::CJOSE)
predastore_folder(admin COLD USES replication events cluster activity kms access lifecycle repair jobs shard meta s3wire http ring model
                  crypto telemetry env base
                  LINKS Boost::json library::prometheus-cpp)
predastore_folder(minio_admin COLD USES admin iam s3 importer copy events access s3wire model crypto telemetry env base
                  LINKS Boost::json OpenSSL::Crypto PkgConfig::ARGON2)
include(${CMAKE_SOURCE_DIR}/console/embed.cmake)
predastore_folder(console COLD USES admin iam s3 access meta outbound s3wire http crypto telemetry env digest base
                  LINKS predastore_console_files PkgConfig::ISAL)
predastore_folder(audit WARM USES admin s3 outbound s3wire telemetry env base)

predastore_group(program)
predastore_folder(config COLD USES audit cluster kms access shard outbound ring model crypto env base LINKS library::tomlplusplus)
predastore_folder(drives COLD USES config admin cluster kms repair shard meta raft rpc kv ring model crypto telemetry env digest base)
predastore_folder(features COLD USES drives config minio_admin iam admin standby replication importer copy events journal backup cluster kms access
                  object jobs meta rpc kv crypto telemetry env base)
predastore_folder(node WARM USES features drives config audit console minio_admin admin iam s3 standby journal cluster activity kms
                  importer copy access repair object chunk shard segment jobs meta raft rpc net http kv model telemetry env digest base)
predastore_folder(procedures COLD USES node features drives config journal cluster kms access shard model crypto env digest base)
predastore_folder(sim WARM LONG_TESTS USES procedures node drives config admin cluster kms lifecycle repair object shard meta raft net
                  kv model crypto telemetry env digest base)
# gcc 13 mistakes the result of node_at() for a reference into its temporary argument.
if(TARGET predastore_sim AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
  target_compile_options(predastore_sim PUBLIC -Wno-dangling-reference)
endif()
predastore_folder(cli COLD READS_TIMES USES procedures node drives config audit admin importer events journal backup cluster kms
                  access shard features minio_admin net s3client outbound s3wire http kv model crypto telemetry env digest base
                  LINKS Boost::json library::cli11 library::pugixml)

if(PREDASTORE_SANITIZE)
  # These folders process every byte of a test's data, and are cheap to optimize.
  foreach(folder base digest erasure segment)
    set_target_properties(predastore_${folder} PROPERTIES PREDASTORE_OPTIMIZE ON)
  endforeach()
endif()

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
predastore_optimize(predasim warm sim)
target_compile_definitions(predasim PRIVATE PREDASTORE_COMMIT="${PREDASTORE_COMMIT}")
set_target_properties(predasim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
