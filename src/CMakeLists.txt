# One static library a folder. A folder links only what the layer table in docs/internals/architecture.md allows it to see;
# tools/check_layers.py holds every #include against the same table.
#
# predastore_folder(NAME [READS_TIMES] [LONG_TESTS] [USES folder...] [LINKS target...] [TEST_USES folder...])
#   sources: every *.cc of the folder (and its sub-folders) but *_test.cc, *_fuzz.cc, *_bench.cc and main.cc
#   tests:   every *_test.cc, with what is in testing/, becomes one executable, test_NAME, and its checked link; with READS_TIMES
#            it runs in a second time zone as well (tests/surroundings.cmake). Tests are compiled without optimization, unless
#            LONG_TESTS says that they run for longer than they compile. `ctest -C plain` then also has them without the checked link.
#   fuzzers: every X_fuzz.cc becomes fuzz_NAME_X, which ctest runs over tests/corpus/NAME_X and some
#            mutations of it
#   benches: every X_bench.cc becomes bench_NAME_X (Google Benchmark), which no test runs
#
# With PREDASTORE_UNITY, files of a folder are compiled several at a time (tools/unity_groups.py says which). What includes them
# names no directory of this machine, so that a compiler cache serves another checkout as well, which CMake's own unity files do not.
function(predastore_unity result target)
  set(${result} ${ARGN} PARENT_SCOPE)
  if(NOT PREDASTORE_UNITY)
    return()
  endif()
  set(alone)
  set(together)
  foreach(source ${ARGN})
    get_source_file_property(definitions ${source} COMPILE_DEFINITIONS)
    if(definitions)
      list(APPEND alone ${source})
    else()
      list(APPEND together ${source})
    endif()
  endforeach()
  execute_process(COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_SOURCE_DIR}/tools/unity_groups.py ${CMAKE_CURRENT_SOURCE_DIR}
                          ${CMAKE_BINARY_DIR}/unity/${target} ${together}
                  OUTPUT_VARIABLE units OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  string(REPLACE "\n" ";" units "${units}")
  set(${result} ${units} ${alone} PARENT_SCOPE)
endfunction()

# What every fuzzer starts from where libFuzzer is not there.
add_library(predastore_fuzz_main OBJECT ${CMAKE_SOURCE_DIR}/tests/fuzz/standalone_main.cc)
target_link_libraries(predastore_fuzz_main PRIVATE predastore_options)

if(PREDASTORE_TESTS)
  add_library(predastore_unit_main OBJECT ${CMAKE_SOURCE_DIR}/tests/unit/main.cc)
  target_link_libraries(predastore_unit_main PRIVATE predastore_options GTest::gtest)
endif()

# Builds all unit test programs and fuzzers. tests_NAME builds those of one folder.
add_custom_target(unit_tests ALL)

function(predastore_test name folder zone)
  add_test(NAME ${name} COMMAND ${test_launcher} ${ARGN})
  set_tests_properties(${name} PROPERTIES ENVIRONMENT "${test_surroundings};${zone}" LABELS ${folder})
endfunction()

function(predastore_fuzzer folder stem source)
  set(target fuzz_${folder}_${stem})
  add_executable(${target} ${source})
  target_link_libraries(${target} PRIVATE predastore_${folder})
  add_dependencies(tests_${folder} ${target})
  if(PREDASTORE_LIBFUZZER)
    target_compile_options(${target} PRIVATE -fsanitize=fuzzer)
    target_link_options(${target} PRIVATE -fsanitize=fuzzer)
  else()
    target_sources(${target} PRIVATE $<TARGET_OBJECTS:predastore_fuzz_main>)
    set(directory ${CMAKE_SOURCE_DIR}/tests/corpus/${folder}_${stem})
    if(NOT EXISTS ${directory})
      set(directory)
    endif()
    predastore_test(${target} ${folder} ${test_zone_east} $<TARGET_FILE:${target}> --runs=5000 ${directory})
  endif()
endfunction()

function(predastore_folder name)
  cmake_parse_arguments(ARG "READS_TIMES;LONG_TESTS" "" "USES;LINKS;TEST_USES" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${name}/*.cc)
  set(tests ${sources})
  list(FILTER tests INCLUDE REGEX "(_test\\.cc|/testing/.*\\.cc)$")
  list(FILTER sources EXCLUDE REGEX "((_test|_fuzz|_bench|/main)\\.cc|/testing/.*\\.cc)$")
  set(uses)
  foreach(folder ${ARG_USES})
    list(APPEND uses predastore_${folder})
  endforeach()
  if(sources)
    predastore_unity(sources predastore_${name} ${sources})
    add_library(predastore_${name} STATIC ${sources})
    target_link_libraries(predastore_${name} PUBLIC predastore_options ${uses} ${ARG_LINKS})
  else()
    add_library(predastore_${name} INTERFACE)
    target_link_libraries(predastore_${name} INTERFACE predastore_options ${uses} ${ARG_LINKS})
  endif()
  file(GLOB_RECURSE programs CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${name}/*_fuzz.cc
       ${CMAKE_CURRENT_SOURCE_DIR}/${name}/*_bench.cc)
  if(PREDASTORE_TESTS)
    add_custom_target(tests_${name})
    add_dependencies(unit_tests tests_${name})
    foreach(program ${programs})
      get_filename_component(stem ${program} NAME_WE)
      if(stem MATCHES "_fuzz$")
        string(REPLACE "_fuzz" "" stem ${stem})
        predastore_fuzzer(${name} ${stem} ${program})
      else()
        string(REPLACE "_bench" "" stem ${stem})
        add_executable(bench_${name}_${stem} EXCLUDE_FROM_ALL ${program})
        target_link_libraries(bench_${name}_${stem} PRIVATE predastore_${name}
                              benchmark::benchmark)
        foreach(folder ${ARG_TEST_USES})
          target_link_libraries(bench_${name}_${stem} PRIVATE predastore_${folder})
        endforeach()
      endif()
    endforeach()
  endif()
  if(PREDASTORE_TESTS AND tests)
    set(test_uses)
    foreach(folder ${ARG_TEST_USES})
      list(APPEND test_uses predastore_${folder})
    endforeach()
    predastore_unity(tests test_${name} ${tests})
    add_executable(test_${name} ${tests})
    set(libraries predastore_unit_main predastore_${name} ${test_uses} GTest::gtest GTest::gmock)
    target_link_libraries(test_${name} PRIVATE ${libraries})
    add_dependencies(test_${name} test_locale)
    set(program test_${name})
    if(NOT is_instrumented)
      predastore_checked_link(test_${name} ${libraries})
      set(program checked_test_${name})
      if(ARG_LONG_TESTS)
        predastore_test(plain_${name} ${name} ${test_zone_east} $<TARGET_FILE:test_${name}> CONFIGURATIONS plain)
      else()
        target_compile_options(test_${name} PRIVATE -O0 -U_FORTIFY_SOURCE)
      endif()
    endif()
    add_dependencies(tests_${name} ${program})
    predastore_test(unit_${name} ${name} ${test_zone_east} $<TARGET_FILE:${program}>)
    if(ARG_READS_TIMES)
      predastore_test(unit_${name}_west ${name} ${test_zone_west} $<TARGET_FILE:${program}>)
    endif()
  endif()
endfunction()

# ground
# As of the last configuration; in one file, so that nothing else is compiled anew with each commit or release.
execute_process(COMMAND git rev-parse --short=10 HEAD WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} OUTPUT_VARIABLE commit
                OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(commit)
  set(commit "+${commit}")
endif()
set_source_files_properties(${CMAKE_CURRENT_SOURCE_DIR}/base/build_name.cc PROPERTIES COMPILE_DEFINITIONS
                            "PREDASTORE_VERSION=\"${PROJECT_VERSION}\";PREDASTORE_COMMIT=\"${commit}\"")
predastore_folder(base LINKS fmt::fmt Boost::json)
predastore_folder(digest USES base LINKS OpenSSL::Crypto PkgConfig::ISAL PkgConfig::XXHASH)
predastore_folder(env USES base digest LINKS PkgConfig::URING)
predastore_folder(telemetry READS_TIMES USES base)
predastore_folder(crypto USES base digest env LINKS OpenSSL::SSL PkgConfig::NGTCP2)
predastore_folder(model USES base digest)
# domain
predastore_folder(ring USES model digest)
predastore_folder(erasure USES model LINKS PkgConfig::ISAL)
predastore_folder(segment USES model digest LINKS PkgConfig::LZ4 PkgConfig::ZSTD ${SNAPPY_LIBRARY})
# plumbing
predastore_folder(kv USES model env telemetry LINKS ${ROCKSDB_LIBRARY})
predastore_folder(http READS_TIMES USES model env telemetry crypto LINKS OpenSSL::SSL)
predastore_folder(s3wire READS_TIMES USES http model env digest crypto LINKS Boost::json ${PUGIXML_LIBRARY})
find_library(BOOST_URL_LIBRARY NAMES libboost_url.a boost_url REQUIRED)  # static, for the size limit of the image
predastore_folder(outbound USES http env LINKS PkgConfig::CURL OpenSSL::SSL ${BOOST_URL_LIBRARY})
predastore_folder(s3client USES outbound s3wire http model env digest LINKS ${PUGIXML_LIBRARY})
predastore_folder(net USES model env telemetry crypto LINKS PkgConfig::NGTCP2 OpenSSL::SSL)
predastore_folder(rpc USES net model env telemetry digest)
set_source_files_properties(raft/log/log_golden_test.cc PROPERTIES COMPILE_DEFINITIONS
                            PREDASTORE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
predastore_folder(raft LONG_TESTS USES rpc model env telemetry digest)
# services
# Generated code is compiled without our warnings and seen as a system header.
set(meta_messages records feed replication standby commands queries access)
set(meta_generated ${CMAKE_BINARY_DIR}/generated)
set(meta_generated_sources)
foreach(message ${meta_messages})
  set(generated ${meta_generated}/meta/${message}.pb.cc ${meta_generated}/meta/${message}.pb.h)
  list(TRANSFORM meta_messages REPLACE "(.+)" "${CMAKE_CURRENT_SOURCE_DIR}/meta/\\1.proto"
       OUTPUT_VARIABLE inputs)
  file(MAKE_DIRECTORY ${meta_generated})
  add_custom_command(
    OUTPUT ${generated}
    COMMAND protobuf::protoc --proto_path=${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${meta_generated}
            meta/${message}.proto
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
    DEPENDS ${inputs})
  list(APPEND meta_generated_sources ${generated})
endforeach()
add_library(predastore_meta_messages STATIC ${meta_generated_sources})
target_link_libraries(predastore_meta_messages PUBLIC predastore_options protobuf::libprotobuf)
target_compile_options(predastore_meta_messages PRIVATE -w)
target_include_directories(predastore_meta_messages SYSTEM PUBLIC ${meta_generated})
predastore_folder(meta LONG_TESTS USES raft kv ring rpc model env telemetry digest LINKS predastore_meta_messages)
set_source_files_properties(shard/store/shard_golden_test.cc shard/drives/drive_identity_test.cc PROPERTIES COMPILE_DEFINITIONS
                            PREDASTORE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
predastore_folder(shard LONG_TESTS USES kv rpc segment model env telemetry digest)
# pipeline and use cases
predastore_folder(chunk USES shard ring erasure segment model env telemetry digest)
set_source_files_properties(object/encryption_vectors_test.cc PROPERTIES COMPILE_DEFINITIONS PREDASTORE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
predastore_folder(object USES chunk meta model env telemetry digest crypto)
predastore_folder(access USES meta model env telemetry digest crypto LINKS Boost::json TEST_USES kv)
predastore_folder(kms USES outbound object s3wire meta rpc http model env telemetry digest crypto LINKS Boost::json TEST_USES kv)
predastore_folder(jobs USES meta rpc model env telemetry TEST_USES chunk)
predastore_folder(repair USES jobs chunk meta shard ring segment model env telemetry digest)
predastore_folder(lifecycle USES s3wire repair chunk meta model env LINKS Boost::json)
predastore_folder(events USES s3wire outbound access meta model env digest LINKS Boost::json ${PUGIXML_LIBRARY})
predastore_folder(notify USES events outbound meta http model env telemetry digest crypto LINKS Boost::json
                  ${RDKAFKA_LIBRARY} ${NATS_LIBRARY} ${RABBITMQ_LIBRARY} TEST_USES kv)
predastore_folder(replication USES events s3wire access meta model env digest LINKS Boost::json ${PUGIXML_LIBRARY})
predastore_folder(activity USES rpc model env)
# control plane
set_source_files_properties(cluster/members/golden_replica_test.cc cluster/message_golden_test.cc PROPERTIES COMPILE_DEFINITIONS
                            PREDASTORE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
predastore_folder(cluster USES lifecycle repair object chunk meta shard raft rpc net kv ring crypto model env telemetry)
predastore_folder(backup USES outbound cluster kms repair meta raft kv segment s3client model env telemetry LINKS Boost::json)
predastore_folder(journal USES backup cluster kms meta raft rpc ring erasure crypto model env telemetry digest)
# faces
predastore_folder(s3 READS_TIMES USES replication events s3wire lifecycle kms object access http model env telemetry digest LINKS Boost::json ${PUGIXML_LIBRARY}
                  PkgConfig::ZLIB TEST_USES meta kv)
predastore_folder(iam USES s3 outbound access model env telemetry LINKS Boost::json OpenSSL::Crypto PkgConfig::CJOSE)
predastore_folder(importer USES events outbound s3 s3client lifecycle kms repair object access meta rpc http crypto model env telemetry digest
                  LINKS Boost::json ${PUGIXML_LIBRARY} PkgConfig::LIBZIP TEST_USES kv)
predastore_folder(standby USES replication importer events outbound s3 s3client lifecycle kms jobs object access meta rpc model env telemetry digest
                  LINKS Boost::json TEST_USES kv)
predastore_folder(push USES replication importer events outbound s3 s3client kms jobs object meta rpc model env telemetry digest
                  LINKS Boost::json ${PUGIXML_LIBRARY} TEST_USES kv)
predastore_folder(admin USES replication notify events activity cluster kms lifecycle object repair access meta shard http crypto model env telemetry LINKS Boost::json
                  ${PROMETHEUS_LIBRARY})
predastore_folder(minio_admin USES admin iam importer s3 cluster access crypto model env
                  LINKS Boost::json OpenSSL::Crypto PkgConfig::ARGON2)
include(${CMAKE_SOURCE_DIR}/console/embed.cmake)
predastore_folder(console USES admin iam s3 outbound access meta http crypto model env telemetry LINKS predastore_console_files
                  PkgConfig::ISAL TEST_USES kv)
if(PREDASTORE_SANITIZE)
  # These folders process every byte of a test's data, and are cheap to optimize.
  foreach(folder base digest erasure segment)
    set_target_properties(predastore_${folder} PROPERTIES PREDASTORE_OPTIMIZE ON)
  endforeach()
endif()
# assembly and tools
predastore_folder(audit USES admin s3 s3wire outbound crypto model env telemetry)
predastore_folder(config USES audit cluster kms access shard ring outbound crypto model env telemetry)
predastore_folder(drives USES config admin cluster repair meta shard raft rpc ring crypto model env telemetry)
predastore_folder(features USES standby push replication notify events drives config admin importer journal backup cluster kms jobs object access meta shard raft rpc kv crypto model env telemetry)
predastore_folder(node USES features drives config audit console minio_admin admin importer iam s3 kms journal backup cluster repair object access chunk meta shard raft rpc net http kv crypto model env telemetry)
predastore_folder(sim LONG_TESTS USES node)
predastore_folder(cli READS_TIMES USES node http shard LINKS Boost::json)

add_executable(predastore bin/main.cc)
target_link_libraries(predastore PRIVATE predastore_cli)
if(NOT is_instrumented)
  target_link_libraries(predastore PRIVATE ${JEMALLOC_LIBRARY})
  predastore_checked_link(predastore predastore_cli)
endif()
target_link_options(predastore PRIVATE LINKER:--gc-sections)
if(MOLD AND NOT is_instrumented)
  target_link_options(predastore PRIVATE LINKER:--icf=safe)  # for the size limit of the image
endif()
set_target_properties(predastore PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# The simulator as a program: build/release/predasim.
execute_process(COMMAND git -C ${CMAKE_SOURCE_DIR} rev-parse --short=12 HEAD OUTPUT_VARIABLE PREDASTORE_COMMIT
                OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
add_executable(predasim ${CMAKE_CURRENT_SOURCE_DIR}/sim/main.cc)
target_link_libraries(predasim PRIVATE predastore_sim)
target_compile_definitions(predasim PRIVATE PREDASTORE_COMMIT="${PREDASTORE_COMMIT}")
set_target_properties(predasim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
