# Compiler options: optimization, warnings, sanitizers and hardening.
set(CMAKE_CXX_FLAGS_RELEASE -O2)
# The levels of cmake/optimization.txt. Other build types keep their own options.
if(is_instrumented)
  set(optimization_O2 $<$<CONFIG:Release>:-O1>)
else()
  set(fortified "$<$<CONFIG:Release>:-U_FORTIFY_SOURCE>" "$<$<CONFIG:Release>:-D_FORTIFY_SOURCE=3>")  # needs optimization
  set(optimization_O2 ${fortified})
endif()
set(optimization_O1 $<$<CONFIG:Release>:-O1> ${fortified})
set(optimization_Os $<$<CONFIG:Release>:-Os> ${fortified})  # replaces O0 under PREDASTORE_OPTIMIZE_ALL
set(optimization_O0 $<$<CONFIG:Release>:-O0>)
if(PREDASTORE_DEBUG_INFO OR is_instrumented)
  add_compile_options($<$<CONFIG:Release>:-g1>)
endif()

add_library(predastore_options INTERFACE)
target_compile_options(predastore_options INTERFACE -fno-omit-frame-pointer)
# Every program links all units. This lets the linker drop the functions that it does not use.
target_compile_options(predastore_options INTERFACE -ffunction-sections -fdata-sections)
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # These apply to all files. tools/lint.py reports further warnings, and knows which files are exempt.
  target_compile_options(predastore_options INTERFACE
    -Wall -Wextra -Wconversion -Wno-sign-conversion -Wno-string-conversion -Wno-missing-designated-field-initializers
    -Wno-unknown-warning-option    # pragmas for gcc
    -Wno-deprecated-declarations)  # std::stable_sort of libstdc++ 12 calls a deprecated function
else()
  target_compile_options(predastore_options INTERFACE -w)
endif()
target_compile_definitions(predastore_options INTERFACE
  BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_SEPARATE_COMPILATION
  BOOST_ASIO_DISABLE_AWAITABLE_FRAME_RECYCLING)  # keeps two frames and takes aligned memory for others: malloc is faster
if(PREDASTORE_SANITIZE)
  # Checks of each access to a member make a build take a third longer; what is null or out of an object ASan finds too.
  target_compile_options(predastore_options INTERFACE -fsanitize=address,undefined -fno-sanitize-recover=undefined)
  target_compile_definitions(predastore_options INTERFACE PREDASTORE_SANITIZED)
  if(NOT PREDASTORE_SANITIZE_ALL)
    target_compile_options(predastore_options INTERFACE -fno-sanitize=null,alignment,vptr,object-size)
  endif()
  target_link_options(predastore_options INTERFACE -fsanitize=address,undefined)
else()
  add_compile_options(-fstack-protector-strong)
  add_link_options(-Wl,-z,relro,-z,now)
endif()

if(PREDASTORE_SANITIZE_THREADS)
  target_compile_options(predastore_options INTERFACE -fsanitize=thread)
  target_link_options(predastore_options INTERFACE -fsanitize=thread)
endif()
