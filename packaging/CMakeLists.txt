# Where `cmake --install` puts the program and what belongs to it. Also a project of its own, which needs no compiler and takes a
# program that is built already: scripts/package uses it so.
cmake_minimum_required(VERSION 3.25...4.4)
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
  project(predastore LANGUAGES NONE)
  set(CMAKE_INSTALL_LIBDIR lib)  # otherwise GNUInstallDirs asks the compiler
endif()
set(PREDASTORE_PROGRAM ${CMAKE_BINARY_DIR}/predastore CACHE FILEPATH "The program that is installed")
set(PREDASTORE_RUNS ${PREDASTORE_PROGRAM} CACHE FILEPATH "A command that runs it on this machine: a wrapper, if it was compiled for another architecture")
find_package(Python3 REQUIRED COMPONENTS Interpreter)
include(GNUInstallDirs)

# The manual comes from the program's own help texts, and the unit names the place where the program goes: both are known only when
# it is installed.
set(made ${CMAKE_CURRENT_BINARY_DIR}/made)
install(CODE "
  execute_process(COMMAND \"${Python3_EXECUTABLE}\" \"${CMAKE_CURRENT_SOURCE_DIR}/manual.py\" \"${PREDASTORE_RUNS}\" \"${made}\"
                  COMMAND_ERROR_IS_FATAL ANY)
  set(PREDASTORE_DIRECTORY \"\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_BINDIR}\")
  configure_file(\"${CMAKE_CURRENT_SOURCE_DIR}/predastore.service.in\" \"${made}/predastore.service\" @ONLY)")

install(PROGRAMS ${PREDASTORE_PROGRAM} DESTINATION ${CMAKE_INSTALL_BINDIR})
install(DIRECTORY ${made}/man1 DESTINATION ${CMAKE_INSTALL_MANDIR})
install(FILES ${made}/completion.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME predastore)
install(FILES ${made}/completion.zsh DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions RENAME _predastore)
install(FILES ${made}/completion.fish DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d RENAME predastore.fish)
install(DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/../docs/ DESTINATION ${CMAKE_INSTALL_DOCDIR}
        PATTERN internals EXCLUDE PATTERN invariants.md EXCLUDE)
install(FILES predastore.toml proxy/Caddyfile proxy/haproxy.cfg proxy/nginx.conf
        DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)
install(FILES monitoring/alerts.yml monitoring/dashboard.json
        DESTINATION ${CMAKE_INSTALL_DATADIR}/predastore/monitoring)
install(FILES ../src/api/admin/openapi.yaml DESTINATION ${CMAKE_INSTALL_DATADIR}/predastore)
# systemd looks into lib, on every architecture.
install(FILES ${made}/predastore.service DESTINATION lib/systemd/system)
install(FILES sysusers.conf DESTINATION lib/sysusers.d RENAME predastore.conf)
install(FILES tmpfiles.conf DESTINATION lib/tmpfiles.d RENAME predastore.conf)
# The number is low, so that what an administrator sets in /etc/sysctl.d counts.
install(FILES sysctl.conf DESTINATION lib/sysctl.d RENAME 10-predastore.conf)
