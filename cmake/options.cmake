# Compiler options: optimization, warnings, sanitizers, hardening and profiles.
set(CMAKE_CXX_FLAGS_RELEASE -O2)
if(PREDASTORE_SANITIZE_THREADS)
  set(CMAKE_CXX_FLAGS_RELEASE -O1)
endif()
# The levels of predastore_optimize. Hot folders keep the options of the build type.
if(NOT PREDASTORE_SANITIZE)
  set(optimization_warm $<$<CONFIG:Release>:-O1>)
  set(optimization_cold $<$<CONFIG:Release>:-Og>)
  set(optimization_long_test $<$<CONFIG:Release>:-Og>)
  set(optimization_test -O0 "SHELL:-U _FORTIFY_SOURCE")  # CMake would drop a repeated -U_FORTIFY_SOURCE
endif()
if(PREDASTORE_DEBUG_INFO OR is_instrumented)
  add_compile_options($<$<CONFIG:Release>:-g1>)
endif()

add_library(predastore_options INTERFACE)
target_compile_options(predastore_options INTERFACE -fno-omit-frame-pointer)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(predastore_options INTERFACE
    -Wall -Wextra -Wpedantic -Wconversion -Wshadow
    # gcc 12 warns of uninitialised and dangling memory inside coroutine frames and std::variant where there is none.
    -Wno-maybe-uninitialized -Wno-mismatched-new-delete
    -Wno-error=invalid-pch)
else()
  # tools/lint.py reports clang's warnings, and knows which files are exempt.
  target_compile_options(predastore_options INTERFACE -w)
endif()
target_compile_definitions(predastore_options INTERFACE
  BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_SEPARATE_COMPILATION
  BOOST_ASIO_DISABLE_AWAITABLE_FRAME_RECYCLING)  # keeps two frames and takes aligned memory for others: malloc is faster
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
  target_compile_options(predastore_options INTERFACE -fsanitize=thread -Wno-tsan)
  target_link_options(predastore_options INTERFACE -fsanitize=thread)
endif()

if(NOT PREDASTORE_SANITIZE)
  # Hardening of what is released; _FORTIFY_SOURCE needs optimisation.
  add_compile_options($<$<CONFIG:Release>:-U_FORTIFY_SOURCE> $<$<CONFIG:Release>:-D_FORTIFY_SOURCE=3> -fstack-protector-strong)
  add_link_options(-Wl,-z,relro,-z,now)
endif()

# A profile applies only to the folders in which requests spend their time. All others keep the command lines of build/release, so
# the compiler cache serves them. The profile of X.o is X.gcda in the same directory.
set(profiled_folders base digest model env telemetry http s3wire net rpc segment shard chunk object s3)
if(PREDASTORE_PROFILE STREQUAL "record")
  set(optimization_profiled -fprofile-generate -fprofile-update=prefer-atomic)
  add_link_options(-fprofile-generate)
elseif(PREDASTORE_PROFILE STREQUAL "use")
  # Partial training optimizes functions that the load never called for speed, not for size.
  set(optimization_profiled -fprofile-use -fprofile-correction -fprofile-partial-training -Wno-error=coverage-mismatch)
elseif(PREDASTORE_PROFILE)
  message(FATAL_ERROR "PREDASTORE_PROFILE is \"${PREDASTORE_PROFILE}\"; record and use are known")
endif()
