# predastore_group(NAME) makes src/NAME an include directory, and the parent of the folders that follow.
macro(predastore_group name)
  set(group ${name})
  target_include_directories(predastore_options INTERFACE ${CMAKE_CURRENT_SOURCE_DIR}/${name})
endmacro()

# predastore_folder(NAME [WARM | COLD] [READS_TIMES] [LONG_TESTS] [USES folder...] [LINKS target...])
# defines the targets of a folder of the current group:
#
#   predastore_NAME   a static library of all other *.cc files, except main.cc
#   test_NAME         *_test.cc and testing/*.cc. ctest runs its checked link, checked_test_NAME
#   fuzz_NAME_X       X_fuzz.cc. ctest runs it over tests/corpus/NAME_X and mutations of it
#   bench_NAME_X      X_bench.cc, with Google Benchmark. No test runs it
#   tests_NAME        the test program and the fuzzers
#
#   WARM          the folder runs for each request, but not for each byte or packet, and is optimized less
#   COLD          the folder is outside the path of S3 requests, and is optimized least
#   READS_TIMES   its tests also run in a second time zone (tests/surroundings.cmake)
#   LONG_TESTS    its tests run for longer than they compile, and are optimized. `ctest -C plain` runs them without the checked link
function(predastore_folder name)
  cmake_parse_arguments(ARG "WARM;COLD;READS_TIMES;LONG_TESTS" "" "USES;LINKS" ${ARGN})
  file(GLOB_RECURSE files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${group}/${name}/*.cc)
  set(sources ${files})
  list(FILTER sources EXCLUDE REGEX "((_test|_fuzz|_bench|/main)\\.cc|/src/${group}/${name}/(.*/)?testing/[^/]*\\.cc)$")
  predastore_unity(sources predastore_${name} ${sources})
  add_library(predastore_${name} STATIC ${sources})
  list(TRANSFORM ARG_USES PREPEND predastore_ OUTPUT_VARIABLE uses)
  target_link_libraries(predastore_${name} PUBLIC predastore_options ${uses} ${ARG_LINKS})

  set(level hot)
  if(PREDASTORE_PROFILE AND name IN_LIST profiled_folders)
    set(level profiled)
  elseif(ARG_WARM)
    set(level warm)
  elseif(ARG_COLD)
    set(level cold)
  endif()
  predastore_closure(closure ${ARG_USES})
  set_target_properties(predastore_${name} PROPERTIES PREDASTORE_CLOSURE "${closure};${name}" PREDASTORE_LEVEL ${level})
  predastore_optimize(predastore_${name} ${level} ${name})

  if(PREDASTORE_TESTS)
    add_custom_target(tests_${name})
    add_dependencies(unit_tests tests_${name})
    set(tests)
    foreach(file ${files})
      if(file MATCHES "([^/]+)_fuzz\\.cc$")
        predastore_fuzzer(${name} ${CMAKE_MATCH_1} ${file})
      elseif(file MATCHES "([^/]+)_bench\\.cc$")
        predastore_benchmark(bench_${name}_${CMAKE_MATCH_1} ${file} ${name})
      elseif(file MATCHES "(_test\\.cc|/src/${group}/${name}/(.*/)?testing/[^/]*\\.cc)$")
        list(APPEND tests ${file})
      endif()
    endforeach()
    if(tests)
      predastore_unit_tests(${name} ${tests})
    endif()
  endif()
endfunction()

# predastore_closure(RESULT FOLDER...) lists the folders and all that they use, dependencies first.
function(predastore_closure result)
  set(all)
  foreach(folder ${ARGN})
    get_target_property(closure predastore_${folder} PREDASTORE_CLOSURE)
    list(APPEND all ${closure})
  endforeach()
  list(REMOVE_DUPLICATES all)
  set(${result} ${all} PARENT_SCOPE)
endfunction()

# Applies an optimization level of cmake/options.cmake to a target, and the precompiled header that suits FOLDER.
function(predastore_optimize target level folder)
  predastore_level(${target} ${level})
  predastore_closure(closure ${folder})
  if("meta" IN_LIST closure)
    predastore_precompile(${target} ${level} metadata)
  elseif("env" IN_LIST closure)
    predastore_precompile(${target} ${level} common)
  endif()
endfunction()

# predastore_link(PROGRAM FOLDER...). The linker keeps the first copy of an inline function, so the most optimized objects must
# come first. Otherwise requests would run the copies of a cold folder, or of a test, and a profile would not count their calls.
function(predastore_link program)
  set(profiled)
  set(hot)
  set(warm)
  set(cold)
  predastore_closure(closure ${ARGN})
  foreach(folder ${closure})
    get_target_property(level predastore_${folder} PREDASTORE_LEVEL)
    list(APPEND ${level} $<TARGET_OBJECTS:predastore_${folder}>)
    target_link_libraries(${program} PRIVATE predastore_${folder})
  endforeach()
  target_sources(${program} PRIVATE ${profiled} ${hot} ${warm} ${cold})
endfunction()

# predastore_checked_link(PROGRAM FOLDER...) links the objects of PROGRAM a second time, as checked/PROGRAM, with the runtime of
# AddressSanitizer as its allocator. The machine code is the one that is released, so this finds what gcc miscompiles. It detects
# double and invalid frees, leaks, and bad arguments of memcpy and similar functions, but not other uses of freed memory.
function(predastore_checked_link program)
  add_executable(checked_${program} EXCLUDE_FROM_ALL)
  predastore_link(checked_${program} ${ARGN})
  target_sources(checked_${program} PRIVATE $<TARGET_OBJECTS:${program}>)
  # Where the kernel randomizes many address bits, a position-independent program can overlap the heap of gcc 12's runtime.
  target_link_options(checked_${program} PRIVATE -fsanitize=address -no-pie)
  set_target_properties(checked_${program} PROPERTIES OUTPUT_NAME ${program} LINKER_LANGUAGE CXX
                        RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/checked)
endfunction()

# Reads the ARG_ variables of predastore_folder.
function(predastore_unit_tests name)
  predastore_unity(sources test_${name} ${ARGN})
  add_executable(test_${name} ${sources})
  predastore_link(test_${name} ${name})
  target_link_libraries(test_${name} PRIVATE predastore_unit_main)
  add_dependencies(test_${name} test_locale)
  set(program test_${name})
  if(NOT is_instrumented)
    set(program checked_test_${name})
    predastore_checked_link(test_${name} ${name})
    target_link_libraries(${program} PRIVATE predastore_unit_main)
    if(ARG_LONG_TESTS)
      predastore_optimize(test_${name} long_test ${name})
      predastore_test(plain_${name} ${name} ${test_zone_east} $<TARGET_FILE:test_${name}> CONFIGURATIONS plain)
    else()
      predastore_optimize(test_${name} test ${name})
    endif()
  endif()
  add_dependencies(tests_${name} ${program})
  predastore_test(unit_${name} ${name} ${test_zone_east} $<TARGET_FILE:${program}>)
  if(ARG_READS_TIMES)
    predastore_test(unit_${name}_west ${name} ${test_zone_west} $<TARGET_FILE:${program}>)
  endif()
endfunction()

function(predastore_benchmark target source)
  add_executable(${target} EXCLUDE_FROM_ALL ${source})
  predastore_link(${target} ${ARGN})
  target_link_libraries(${target} PRIVATE benchmark::benchmark)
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

function(predastore_test name folder zone)
  add_test(NAME ${name} COMMAND ${test_launcher} ${ARGN})
  set_tests_properties(${name} PROPERTIES ENVIRONMENT "${test_surroundings};${zone}" LABELS ${folder})
endfunction()
