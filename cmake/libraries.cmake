# Finds the third-party libraries, and reports all missing ones in one message.
find_package(Python3 3.10 REQUIRED COMPONENTS Interpreter)
find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)

set(missing_libraries "")

macro(predastore_require variable name debian_package)
  if(NOT ${variable})
    string(APPEND missing_libraries "  ${name} (Debian: ${debian_package})\n")
  endif()
endmacro()

# Defines the target PkgConfig::PREFIX.
macro(predastore_find_module prefix module debian_package)
  pkg_check_modules(${prefix} QUIET IMPORTED_TARGET ${module})
  predastore_require(${prefix}_FOUND ${module} ${debian_package})
endmacro()

# predastore_find_library(NAME HEADER DEBIAN_PACKAGE [FILE...]) defines the target library::NAME from the first FILE that exists.
# A header-only library has no FILE.
macro(predastore_find_library name header debian_package)
  add_library(library::${name} INTERFACE IMPORTED)
  find_path(${name}_INCLUDE_DIR ${header})
  set(found ${${name}_INCLUDE_DIR})
  if(found)
    target_include_directories(library::${name} INTERFACE ${found})
  endif()
  if(found AND ${ARGC} GREATER 3)
    find_library(${name}_LIBRARY NAMES ${ARGN})
    set(found ${${name}_LIBRARY})
    target_link_libraries(library::${name} INTERFACE ${found})
  endif()
  predastore_require(found ${name} ${debian_package})
endmacro()

# Static linking omits unused code from the image, and makes calls of the allocator direct, which saves a tenth of the CPU time
# of a small GET. Other distributions lack these archives, or build them with other dependencies.
cmake_host_system_information(RESULT distribution QUERY DISTRIB_ID)
string(COMPARE EQUAL "${distribution}" debian is_debian)
option(PREDASTORE_STATIC "Link the static libraries that scripts/install_dependencies installs" ${is_debian})

# The libraries of tools/install_libraries.py take precedence over the system's. libraries.json lists them for packaging.
set(pinned_names "")
if(PREDASTORE_STATIC)
  set(pinned_names boost ngtcp2)
  if(NOT is_instrumented)
    list(APPEND pinned_names rocksdb)
  endif()
endif()
set(installer ${CMAKE_SOURCE_DIR}/tools/install_libraries.py)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${installer})
set(manifests "")
foreach(name ${pinned_names})
  execute_process(COMMAND ${Python3_EXECUTABLE} -B ${installer} "${CMAKE_LIBRARY_ARCHITECTURE}" --prefix-of ${name}
                  OUTPUT_VARIABLE prefix OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  if(prefix)
    list(PREPEND CMAKE_PREFIX_PATH ${prefix})
    # For every target, so that none compiles with another version from /usr/include.
    include_directories(SYSTEM ${prefix}/include)
    file(READ ${prefix}/manifest.json manifest)
    list(APPEND manifests "${manifest}")
  endif()
endforeach()
list(JOIN manifests ",\n" manifests)
file(WRITE ${CMAKE_BINARY_DIR}/libraries.json "[${manifests}]\n")

# CMake caches the paths that it finds, so a change of the option or of a prefix needs a new search.
set(search "${PREDASTORE_STATIC} ${CMAKE_PREFIX_PATH}")
if(DEFINED searched_static AND NOT searched_static STREQUAL search)
  get_cmake_property(cached CACHE_VARIABLES)
  list(FILTER cached INCLUDE REGEX "^([Bb]oost|jemalloc|rocksdb|Protobuf_LIBRARY)_|NGTCP2")
  foreach(variable ${cached})
    unset(${variable} CACHE)
  endforeach()
endif()
set(searched_static "${search}" CACHE INTERNAL "")

if(PREDASTORE_STATIC)
  set(Protobuf_USE_STATIC_LIBS ON)
  predastore_find_library(boost_url boost/url.hpp "libboost-url1.83-dev or later" libboost_url.a)
  predastore_find_library(jemalloc jemalloc/jemalloc.h libjemalloc-dev libjemalloc.a)
else()
  # Since version 22, only the library's own package file lists its dependencies.
  find_package(Protobuf CONFIG QUIET)
  predastore_find_library(boost_url boost/url.hpp "libboost-url1.83-dev or later" boost_url)
  predastore_find_library(jemalloc jemalloc/jemalloc.h libjemalloc-dev jemalloc)
endif()
# A sanitizer's suppressions can name only a shared library.
if(PREDASTORE_STATIC AND NOT is_instrumented)
  predastore_find_library(rocksdb rocksdb/db.h librocksdb-dev librocksdb.a)
  target_link_libraries(library::rocksdb INTERFACE bz2 lz4 snappy uring z zstd)
  # conda-forge's archive names this function, but never calls it. Where a newer libstdc++ is installed, the program would require it.
  target_link_options(library::rocksdb INTERFACE LINKER:--defsym=_ZSt21ios_base_library_initv=0)
else()
  predastore_find_library(rocksdb rocksdb/db.h librocksdb-dev rocksdb)
endif()

if(NOT Protobuf_FOUND)
  find_package(Protobuf MODULE QUIET)
endif()
predastore_require(Protobuf_FOUND protobuf libprotobuf-dev)
if(TARGET protobuf::protoc)
  get_target_property(protoc protobuf::protoc LOCATION)
endif()
predastore_require(protoc protoc protobuf-compiler)

find_package(OpenSSL 3 QUIET)
predastore_require(OPENSSL_FOUND openssl>=3 libssl-dev)
find_package(Boost 1.83 CONFIG QUIET COMPONENTS json)
predastore_require(Boost_FOUND "boost>=1.83 with Boost.JSON" "libboost-json1.83-dev or later")
find_package(fmt 9 QUIET)
predastore_require(fmt_FOUND fmt>=9 libfmt-dev)

predastore_find_module(ARGON2 libargon2 libargon2-dev)
predastore_find_module(CJOSE cjose libcjose-dev)
predastore_find_module(CURL libcurl>=7.87 libcurl4-openssl-dev)
predastore_find_module(GNUTLS gnutls libgnutls28-dev)
predastore_find_module(GFSHARE libgfshare libgfshare-dev)
predastore_find_module(ISAL libisal libisal-dev)
predastore_find_module(JANSSON jansson libjansson-dev)
predastore_find_module(LIBZIP libzip libzip-dev)
predastore_find_module(LZ4 liblz4 liblz4-dev)
predastore_find_module(NGTCP2 libngtcp2>=1.1 libngtcp2-dev)
predastore_find_module(NGTCP2_GNUTLS libngtcp2_crypto_gnutls>=1.1 libngtcp2-crypto-gnutls-dev)
predastore_find_module(URING liburing liburing-dev)
predastore_find_module(XXHASH libxxhash libxxhash-dev)
predastore_find_module(ZLIB zlib zlib1g-dev)
predastore_find_module(ZSTD libzstd libzstd-dev)

predastore_find_library(cli11 CLI/CLI.hpp libcli11-dev)
predastore_find_library(hiredis hiredis/hiredis.h libhiredis-dev hiredis)
predastore_find_library(highwayhash highwayhash/highwayhash_target.h libhighwayhash-dev highwayhash)
predastore_find_library(mpack mpack.h libmpack-dev mpack)
predastore_find_library(nats nats/nats.h libnats-dev nats)
predastore_find_library(prometheus-cpp prometheus/registry.h prometheus-cpp-dev prometheus-cpp-core)
predastore_find_library(pugixml pugixml.hpp libpugixml-dev pugixml)
predastore_find_library(rabbitmq amqp.h librabbitmq-dev rabbitmq)
predastore_find_library(rdkafka librdkafka/rdkafka.h librdkafka-dev rdkafka)
predastore_find_library(snappy snappy.h libsnappy-dev snappy)
predastore_find_library(tomlplusplus toml++/toml.h libtomlplusplus-dev)

if(PREDASTORE_TESTS)
  find_package(GTest QUIET)
  if(TARGET GTest::gmock)
    set(has_gmock ON)
  endif()
  predastore_require(has_gmock "GoogleTest with gMock, unless -DPREDASTORE_TESTS=OFF" libgmock-dev)
  find_package(benchmark QUIET)
  predastore_require(benchmark_FOUND "Google Benchmark, unless -DPREDASTORE_TESTS=OFF" libbenchmark-dev)
endif()

if(missing_libraries)
  message(FATAL_ERROR "These libraries are missing or too old:\n${missing_libraries}"
          "Install their development packages, or add their location to CMAKE_PREFIX_PATH. "
          "On Debian 12 and 13, scripts/install_dependencies installs all of them.")
endif()

# A unit combines files of many folders, so all units get all libraries.
add_library(predastore_libraries INTERFACE)
target_link_libraries(predastore_libraries INTERFACE
  library::rocksdb protobuf::libprotobuf library::boost_url Boost::json fmt::fmt
  PkgConfig::NGTCP2_GNUTLS PkgConfig::NGTCP2 PkgConfig::GNUTLS OpenSSL::SSL OpenSSL::Crypto
  PkgConfig::ARGON2 PkgConfig::CJOSE PkgConfig::CURL PkgConfig::GFSHARE PkgConfig::ISAL PkgConfig::LIBZIP PkgConfig::LZ4
  PkgConfig::URING PkgConfig::XXHASH PkgConfig::ZLIB PkgConfig::ZSTD
  library::cli11 library::highwayhash library::hiredis library::mpack library::nats library::prometheus-cpp library::pugixml
  library::rabbitmq library::rdkafka library::snappy library::tomlplusplus Threads::Threads)
