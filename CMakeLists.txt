cmake_minimum_required(VERSION 3.25)
project(predastore VERSION 0.5.0 LANGUAGES C CXX)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1")
option(PREDASTORE_SANITIZE "Build with AddressSanitizer and UndefinedBehaviorSanitizer" OFF)
option(PREDASTORE_SANITIZE_ALL "With PREDASTORE_SANITIZE: also the checks of null, alignment, vptr and object-size" OFF)
option(PREDASTORE_SANITIZE_THREADS "Build with ThreadSanitizer" OFF)
option(PREDASTORE_TESTS "Build the tests" ON)
option(PREDASTORE_LIBFUZZER "Build the fuzzers with libFuzzer (needs clang)" OFF)

set(PREDASTORE_PROFILE "" CACHE STRING "record: a binary that notes what is called often; use: one that is made for it (scripts/build --profiled)")
option(PREDASTORE_UNITY "Compile several files at a time: a whole build takes less than half, a change of one file more" OFF)

find_program(CCACHE ccache)
if(CCACHE AND NOT PREDASTORE_PROFILE)
  # One checkout finds what another one compiled: CI what was compiled before it.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 ${CCACHE})
endif()

# Links a test program in a tenth of the time of the usual linker.
find_program(MOLD mold)
if(MOLD)
  add_link_options(-fuse-ld=mold)
endif()

find_package(Python3 REQUIRED COMPONENTS Interpreter)
find_package(Threads REQUIRED)
find_package(OpenSSL REQUIRED)
set(Protobuf_USE_STATIC_LIBS ON)  # Less than half of the library is used.
find_package(Protobuf REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(NGTCP2 REQUIRED IMPORTED_TARGET libngtcp2 libngtcp2_crypto_gnutls gnutls)
pkg_check_modules(URING REQUIRED IMPORTED_TARGET liburing)
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl>=7.87)
pkg_check_modules(ARGON2 REQUIRED IMPORTED_TARGET libargon2)
pkg_check_modules(CJOSE REQUIRED IMPORTED_TARGET cjose)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(LIBZIP REQUIRED IMPORTED_TARGET libzip)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
find_package(Boost 1.83 CONFIG REQUIRED COMPONENTS json url)
find_package(fmt REQUIRED)
if(PREDASTORE_SANITIZE OR PREDASTORE_SANITIZE_THREADS)
  find_library(ROCKSDB_LIBRARY rocksdb REQUIRED)  # Suppressions can only name a shared library.
else()
  # Omitting its tools and its symbol table saves 5 MB of the image.
  find_library(ROCKSDB_ARCHIVE librocksdb.a REQUIRED)
  set(ROCKSDB_LIBRARY ${ROCKSDB_ARCHIVE} bz2 lz4 snappy uring z zstd)
endif()
find_library(SNAPPY_LIBRARY snappy REQUIRED)
find_library(PUGIXML_LIBRARY pugixml REQUIRED)
find_library(RDKAFKA_LIBRARY rdkafka REQUIRED)
find_library(NATS_LIBRARY nats REQUIRED)
find_library(RABBITMQ_LIBRARY rabbitmq REQUIRED)
find_library(PROMETHEUS_LIBRARY prometheus-cpp-core REQUIRED)
# Linked in, so that calls of it are direct: a tenth of the CPU of a small GET.
find_library(JEMALLOC_LIBRARY NAMES libjemalloc.a jemalloc REQUIRED)

add_library(predastore_options INTERFACE)
target_compile_options(predastore_options INTERFACE -fno-omit-frame-pointer)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(predastore_options INTERFACE
    -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Werror
    # gcc 12 warns of uninitialised and dangling memory inside coroutine frames and std::variant where there is none.
    -Wno-maybe-uninitialized -Wno-mismatched-new-delete)
else()
  # tools/lint.py reports clang's warnings, and knows which files are exempt.
  target_compile_options(predastore_options INTERFACE -w)
endif()
target_compile_definitions(predastore_options INTERFACE
  BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_SEPARATE_COMPILATION
  BOOST_ASIO_DISABLE_AWAITABLE_FRAME_RECYCLING)  # keeps two frames and takes aligned memory for others: malloc is faster
target_include_directories(predastore_options INTERFACE ${CMAKE_SOURCE_DIR}/src)
target_link_libraries(predastore_options INTERFACE Threads::Threads)
if(PREDASTORE_UNITY)
  # gcc takes what a file keeps to itself for something that a header shares, where the file is not the main one; and a local
  # name may hide one of another file. Builds of one file at a time still warn of both.
  target_compile_options(predastore_options INTERFACE -Wno-subobject-linkage -Wno-shadow)
endif()
if(PREDASTORE_SANITIZE)
  # Checks of each access to a member make a build take a third longer; what is null or out of an object ASan finds too.
  target_compile_options(predastore_options INTERFACE -fsanitize=address,undefined -fno-sanitize-recover=undefined)
  target_compile_definitions(predastore_options INTERFACE PREDASTORE_SANITIZED)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    target_compile_options(predastore_options INTERFACE -O1)
  else()
    # clang compiles twice as fast without optimization; gcc does not.
    target_compile_options(predastore_options INTERFACE $<IF:$<BOOL:$<TARGET_PROPERTY:PREDASTORE_OPTIMIZE>>,-O1,-O0>)
  endif()
  if(NOT PREDASTORE_SANITIZE_ALL)
    target_compile_options(predastore_options INTERFACE -fno-sanitize=null,alignment,vptr,object-size)
  endif()
  target_link_options(predastore_options INTERFACE -fsanitize=address,undefined)
endif()

if(PREDASTORE_SANITIZE_THREADS)
  # gcc warns that it does not know fences, which Boost has where it also has atomics.
  target_compile_options(predastore_options INTERFACE -fsanitize=thread -O1 -Wno-tsan)
  target_link_options(predastore_options INTERFACE -fsanitize=thread)
endif()

if(NOT PREDASTORE_SANITIZE)
  # Hardening of what is released; _FORTIFY_SOURCE needs optimisation.
  add_compile_options($<$<CONFIG:Release>:-U_FORTIFY_SOURCE> $<$<CONFIG:Release>:-D_FORTIFY_SOURCE=3> -fstack-protector-strong)
  add_link_options(-Wl,-z,relro,-z,now)
endif()

set(profile_directory ${CMAKE_BINARY_DIR}/profile)
if(PREDASTORE_PROFILE STREQUAL "record")
  add_compile_options(-fprofile-generate -fprofile-update=prefer-atomic -fprofile-dir=${profile_directory})
  add_link_options(-fprofile-generate)
elseif(PREDASTORE_PROFILE STREQUAL "use")
  # What the load never called is made as without a profile, not small.
  add_compile_options(-fprofile-use=${profile_directory} -fprofile-correction -fprofile-partial-training
    -Wno-missing-profile -Wno-coverage-mismatch -Wno-stringop-overflow)
elseif(PREDASTORE_PROFILE)
  message(FATAL_ERROR "PREDASTORE_PROFILE is \"${PREDASTORE_PROFILE}\"; record and use are known")
endif()

if(PREDASTORE_SANITIZE OR PREDASTORE_SANITIZE_THREADS)
  set(is_instrumented ON)
endif()

# predastore_checked_link(PROGRAM library...) links the objects of PROGRAM a second time, as checked/PROGRAM, with the runtime of
# AddressSanitizer as its allocator. The machine code is the one that is released, so this finds what gcc miscompiles. It detects
# double and invalid frees, leaks, and bad arguments of memcpy and similar functions, but not other uses of freed memory.
function(predastore_checked_link program)
  add_executable(checked_${program} EXCLUDE_FROM_ALL $<TARGET_OBJECTS:${program}>)
  target_link_libraries(checked_${program} PRIVATE ${ARGN})
  target_link_options(checked_${program} PRIVATE -fsanitize=address)
  set_target_properties(checked_${program} PROPERTIES OUTPUT_NAME ${program} LINKER_LANGUAGE CXX
                        RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/checked)
endfunction()

enable_testing()
if(PREDASTORE_TESTS)
  find_package(GTest REQUIRED)
  find_package(benchmark REQUIRED)
  include(GoogleTest)
  include(tests/surroundings.cmake)
endif()
add_subdirectory(src)
add_subdirectory(packaging)
if(PREDASTORE_TESTS AND NOT is_instrumented)
  add_subdirectory(tests)
  add_subdirectory(bench)
endif()
