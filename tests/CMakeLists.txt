# The guards of Raft's core that tools/mutate_raft.py takes away are all still there to be taken.
add_test(NAME check_raft_mutations COMMAND python3 -B ${CMAKE_SOURCE_DIR}/tools/mutate_raft.py --check)

# Tests that start real processes. Each file of tests/e2e is one ctest entry with the label e2e; `ctest -LE e2e` leaves them out.
# Debian's own Python is preferred, since it has Debian's boto3; any other one that has boto3 will do.
foreach(candidate /usr/bin/python3 python3)
  if(NOT PREDASTORE_PYTHON)
    execute_process(COMMAND ${candidate} -c "import boto3" RESULT_VARIABLE result OUTPUT_QUIET ERROR_QUIET)
    if(result EQUAL 0)
      find_program(PREDASTORE_PYTHON ${candidate})
    endif()
  endif()
endforeach()
if(NOT PREDASTORE_PYTHON)
  message(STATUS "No Python with boto3: the end-to-end tests are left out (scripts/install_dependencies --test)")
  return()
endif()

# Each file runs in its own network namespace, so files can run concurrently. The timeout ends a cluster that hangs.
function(predastore_e2e_test name python file)
  add_test(NAME ${name} COMMAND ${python} -B ${file})
  set(environment PREDASTORE_BUILD=${CMAKE_BINARY_DIR} PREDASTORE_TEST_REPORT=${CMAKE_BINARY_DIR}/reports/${name}.json
                  PYTHONUNBUFFERED=1)
  set_tests_properties(${name} PROPERTIES LABELS e2e TIMEOUT 1200 SKIP_RETURN_CODE 77 ENVIRONMENT "${environment}")
endfunction()

file(GLOB e2e_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/e2e/test_*.py)
foreach(file ${e2e_tests})
  get_filename_component(name ${file} NAME_WE)
  string(REGEX REPLACE "^test_" "e2e_" name ${name})
  predastore_e2e_test(${name} ${PREDASTORE_PYTHON} ${file})
endforeach()

# Debian's boto3 and the recent one of tests/requirements.txt differ in their defaults (checksums), so both are tested.
foreach(name boto3 operations each_operation)
  predastore_e2e_test(e2e_${name}_current ${CMAKE_SOURCE_DIR}/build/venv/bin/python ${CMAKE_CURRENT_SOURCE_DIR}/e2e/test_${name}.py)
endforeach()
