# Compiles the product in a few large units for each optimization level, and links programs with all of them.

# Sets units_O2, units_O1, units_O0, units_sim and units_test_FOLDER to the files to compile. Unlike CMake's own unity files, these
# contain no absolute path, so the compiler cache serves other clones too.
function(predastore_plan_units)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
  # scripts/compile lists the files that are being edited. Each compiles alone, so that the next edit takes seconds.
  set(edited ${CMAKE_BINARY_DIR}/edited.txt)
  if(NOT EXISTS ${edited})
    file(TOUCH ${edited})
  endif()
  file(STRINGS ${edited} alone)
  foreach(source ${sources})
    get_source_file_property(definitions ${source} COMPILE_DEFINITIONS)
    if(definitions)
      list(APPEND alone ${source})
    endif()
  endforeach()
  if(NOT PREDASTORE_UNITY)
    set(no_unity --no-unity)
  endif()
  set(tools ${CMAKE_SOURCE_DIR}/tools)
  execute_process(COMMAND ${Python3_EXECUTABLE} -B ${tools}/plan_units.py ${CMAKE_BINARY_DIR}/unity ${no_unity} --alone ${alone}
                  COMMAND_ERROR_IS_FATAL ANY)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
               ${edited} ${tools}/plan_units.py ${tools}/unity_groups.py ${CMAKE_SOURCE_DIR}/cmake/optimization.txt)
  include(${CMAKE_BINARY_DIR}/unity/lists.cmake)
  return(PROPAGATE ${unit_lists})
endfunction()

# predastore_compile(TARGET LEVEL [TESTS]) applies the options of a level, and the precompiled header that suits it.
function(predastore_compile target level)
  if(PREDASTORE_OPTIMIZE_ALL AND level STREQUAL "O0")
    set(level Os)
  elseif(PREDASTORE_SANITIZE AND NOT PREDASTORE_OPTIMIZE_ALL AND level STREQUAL "O1")
    set(level O0)  # optimizing these instrumented units takes longer than most of their tests
  endif()
  target_link_libraries(${target} PRIVATE predastore_options predastore_libraries predastore_message_headers)
  target_compile_options(${target} PRIVATE ${optimization_${level}})
  if(NOT precompiles)
    return()
  endif()
  # clang distinguishes only whether a header is for optimized code.
  string(REPLACE O2 O1 level ${level})
  if("TESTS" IN_LIST ARGN)
    predastore_precompile(${target} precompiled_tests_${level} ${level} <precompiled/product.h> <gmock/gmock.h> <gtest/gtest.h>)
    target_link_libraries(precompiled_tests_${level} PRIVATE GTest::gtest GTest::gmock)
  else()
    predastore_precompile(${target} precompiled_product_${level} ${level} <precompiled/product.h>)
  endif()
endfunction()

# Defines the targets of the product's units. Ninja starts them in this order, the slowest first.
function(predastore_product)
  add_library(predastore_O1 OBJECT ${units_O1})
  add_library(predastore_O2 OBJECT ${units_O2})
  add_library(predastore_O0 STATIC ${units_O0})
  add_library(predastore_sim OBJECT ${units_sim})
  foreach(level O2 O1 O0)
    predastore_compile(predastore_${level} ${level})
  endforeach()
  predastore_compile(predastore_sim O2)

  add_library(predastore_string OBJECT ${CMAKE_SOURCE_DIR}/cmake/precompiled/string.cc)
  target_link_libraries(predastore_string PRIVATE predastore_options)
  target_compile_options(predastore_string PRIVATE ${optimization_O2})
endfunction()

# predastore_link(PROGRAM [SIMULATOR]). The linker keeps the first copy of a template or inline function, so the most optimized
# objects come first. The unoptimized ones are an archive, because only that can follow the libraries: RocksDB and Protocol Buffers
# would otherwise call their copies.
function(predastore_link program)
  set(parts string O2 O1 messages)
  if("SIMULATOR" IN_LIST ARGN)
    list(APPEND parts sim)
  endif()
  list(TRANSFORM parts REPLACE "(.+)" "$<TARGET_OBJECTS:predastore_\\1>")
  target_sources(${program} PRIVATE ${parts})
  target_link_libraries(${program} PRIVATE ${rocksdb_LIBRARY} protobuf::libprotobuf predastore_O0 predastore_console_files
                        predastore_libraries predastore_options)
  target_link_options(${program} PRIVATE LINKER:--gc-sections)
endfunction()
