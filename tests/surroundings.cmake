# What all tests run in: a locale that writes decimal commas, and two time zones, neither of them UTC. Unit tests run east of it,
# those of folders that read and write times also west of it, where the end-to-end tests are (tests/e2e/harness.py).
#
# The zones are written out and need no database. The target test_locale generates the locale from the package `locales`;
# without that package, the test surroundings_locale fails.
set(test_zone_east "TZ=IST-5:30")
set(test_zone_west "TZ=EST5EDT,M3.2.0,M11.1.0")
set(test_locales ${CMAKE_BINARY_DIR}/locale)
set(test_locale de_DE.UTF-8)
add_custom_command(OUTPUT ${test_locales}/${test_locale}/LC_NUMERIC
                   COMMAND localedef --no-archive -i de_DE -f UTF-8 ${test_locales}/${test_locale} || true)
add_custom_target(test_locale DEPENDS ${test_locales}/${test_locale}/LC_NUMERIC)
# LANGUAGE keeps the messages of the system English.
set(test_surroundings "LC_ALL=${test_locale}" "LOCPATH=${test_locales}" "LANGUAGE=en"
    "LSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/tests/leaks.supp:print_suppressions=0")

# The default quarantine of 256 MB and stack traces of 30 frames for each allocation double the time of the checked links.
if(NOT is_instrumented)
  list(APPEND test_surroundings "ASAN_OPTIONS=quarantine_size_mb=16:malloc_context_size=5")
endif()

if(PREDASTORE_SANITIZE_THREADS)
  list(APPEND test_surroundings "TSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/tests/threads.supp")
  # ThreadSanitizer cannot start where the kernel randomizes many address bits. Containers may deny setarch.
  execute_process(COMMAND setarch -R true RESULT_VARIABLE result OUTPUT_QUIET ERROR_QUIET)
  if(result EQUAL 0)
    set(test_launcher setarch -R)
  endif()
endif()

add_test(NAME surroundings_locale COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/tests/unit/check_locale.py)
set_tests_properties(surroundings_locale PROPERTIES ENVIRONMENT "${test_surroundings}")
