# Settings that shorten the build without changing the machine code. docs/internals/building.md has the measurements.
include(CheckLinkerFlag)

# Transparent huge pages and a larger cache of free blocks make the compiler faster.
set(launcher env GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.tcache_count=1000)
set(uncached_launcher ${launcher})
find_program(CCACHE ccache)
if(CCACHE)
  # Relative paths let all clones share the cache. The depend mode omits a run of the preprocessor. It also compares the complete
  # text of each header, as gcc does for `#pragma once` in a precompiled header.
  list(APPEND launcher CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1
       CCACHE_SLOPPINESS=pch_defines,time_macros,locale ${CCACHE})
endif()
if(NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher})
endif()

# A cached object must not name the clone that compiled it.
add_compile_options(-ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)

check_linker_flag(CXX -fuse-ld=mold HAS_MOLD)
if(HAS_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # The first garbage collection runs at 1.5 GB instead of 256 MB, so most units need none.
  add_compile_options(--param=ggc-min-heapsize=1100000 --param=ggc-min-expand=35)
endif()

# Ninja starts only as many compilers as fit into memory, regardless of -j.
set(PREDASTORE_JOBS "" CACHE STRING "The number of concurrent compilers (default: limited by cores and memory)")
set(jobs ${PREDASTORE_JOBS})
if(NOT jobs)
  execute_process(COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_SOURCE_DIR}/tools/compile_jobs.py
                  OUTPUT_VARIABLE jobs OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
endif()
set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${jobs})
set(CMAKE_JOB_POOL_COMPILE compilers)
set(CMAKE_JOB_POOL_LINK compilers)

# predastore_unity(RESULT TARGET SOURCE...) combines sources into larger units. Unlike CMake's own unity files, these contain no
# absolute path, so the compiler cache serves other clones too.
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

# predastore_level(TARGET LEVEL) applies an optimization level of cmake/options.cmake.
function(predastore_level target level)
  target_compile_options(${target} PRIVATE ${optimization_${level}})
  if(level STREQUAL "profiled")
    # These objects contain the absolute path of their profile, or depend on its contents. So do gcc's warnings.
    set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "${uncached_launcher}" COMPILE_WARNING_AS_ERROR OFF)
  endif()
endfunction()

# By default, CMake treats precompiled headers as system headers, which hides the warnings of ours.
set(CMAKE_PCH_PROLOGUE "")

# predastore_precompile(TARGET LEVEL HEADER) makes TARGET use cmake/precompiled/HEADER.h. gcc stores the optimization options in a
# precompiled header, so each level needs its own. A file-by-file build uses none, and thus detects missing includes.
function(predastore_precompile target level header)
  if(NOT PREDASTORE_UNITY OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR PREDASTORE_SANITIZE)
    return()
  endif()
  set(owner precompiled_${level}_${header})
  if(NOT TARGET ${owner})
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/empty.cc CONTENT "")
    add_library(${owner} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/empty.cc)
    set_property(TARGET ${owner} PROPERTY CXX_COMPILER_LAUNCHER sh ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/precompiled/remove_old.sh
                 ${CMAKE_CXX_COMPILER_LAUNCHER})
    target_link_libraries(${owner} PRIVATE predastore_options fmt::fmt Boost::json)
    predastore_level(${owner} ${level})
    target_include_directories(${owner} PRIVATE ${CMAKE_SOURCE_DIR}/cmake)
    target_precompile_headers(${owner} PRIVATE <precompiled/${header}.h>)
    if(header STREQUAL "metadata")
      target_link_libraries(${owner} PRIVATE predastore_message_headers)
    endif()
    if(level MATCHES "test")
      target_link_libraries(${owner} PRIVATE GTest::gtest GTest::gmock)
      target_precompile_headers(${owner} PRIVATE <gmock/gmock.h> <gtest/gtest.h>)
    endif()
  endif()
  target_include_directories(${target} PRIVATE ${CMAKE_SOURCE_DIR}/cmake)
  # gcc 12 reports false positives in precompiled functions of std::string. Builds without these headers keep the warnings.
  target_compile_options(${target} PRIVATE -Wno-array-bounds -Wno-stringop-overread -Wno-stringop-overflow -Wno-restrict)
  target_precompile_headers(${target} REUSE_FROM ${owner})
endfunction()
