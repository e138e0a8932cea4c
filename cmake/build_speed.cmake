# Settings that shorten the build without changing the machine code. docs/internals/building.md has the measurements.
include(CheckLinkerFlag)

# The compiler is faster with jemalloc and transparent huge pages. The loader prints a message if it lacks the library.
set(launcher env LD_PRELOAD=libjemalloc.so.2 MALLOC_CONF=thp:always,metadata_thp:always,dirty_decay_ms:-1)
execute_process(COMMAND ${launcher} true ERROR_VARIABLE complaint)
if(complaint)
  set(launcher env)
endif()
set(header_launcher sh ${CMAKE_CURRENT_LIST_DIR}/precompiled/checksum.sh ${launcher})
find_program(CCACHE ccache)
if(CCACHE)
  # Relative paths let all clones share the cache. The depend mode omits a run of the preprocessor.
  list(APPEND launcher CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1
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

# A thin archive only names its objects, which saves copying 200 MB after each edit.
set(CMAKE_CXX_ARCHIVE_CREATE "<CMAKE_AR> qcsT <TARGET> <OBJECTS>")
set(CMAKE_CXX_ARCHIVE_FINISH "")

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

# By default, CMake treats precompiled headers as system headers, which hides the warnings of ours.
set(CMAKE_PCH_PROLOGUE "")

# A file-by-file build precompiles nothing, and thus detects missing includes. gcc would need a header for each level.
if(PREDASTORE_UNITY AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  set(precompiles ON)
  add_compile_options(-fpch-validate-input-files-content)  # a package upgrade also changes the times of unchanged headers
  # CMake would also pass the path of the header's source, which ccache does not make relative.
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
endif()

# predastore_precompile(TARGET OWNER LEVEL HEADER...) makes TARGET use the precompiled header of the target OWNER. The first call
# for an OWNER defines it.
function(predastore_precompile target owner level)
  if(NOT TARGET ${owner})
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/empty.cc CONTENT "")
    add_library(${owner} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/empty.cc)
    set_property(TARGET ${owner} PROPERTY CXX_COMPILER_LAUNCHER ${header_launcher})
    target_link_libraries(${owner} PRIVATE predastore_options predastore_libraries predastore_message_headers)
    target_compile_options(${owner} PRIVATE ${optimization_${level}})
    target_include_directories(${owner} PRIVATE ${CMAKE_SOURCE_DIR}/cmake)
    target_precompile_headers(${owner} PRIVATE ${ARGN})
  endif()
  target_include_directories(${target} PRIVATE ${CMAKE_SOURCE_DIR}/cmake)
  target_precompile_headers(${target} REUSE_FROM ${owner})
endfunction()
