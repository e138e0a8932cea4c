# Sets `commit_suffix` to "+COMMIT", or to nothing if the sources are those of the tag vPROJECT_VERSION.

function(predastore_git variable)
  execute_process(COMMAND git ${ARGN} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} OUTPUT_VARIABLE printed
                  OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  set(${variable} "${printed}" PARENT_SCOPE)
endfunction()

# `git archive` replaces these two values.
set(commit "$Format:%H$")
set(description "$Format:%(describe:tags)$")
if(EXISTS ${CMAKE_SOURCE_DIR}/.git)
  predastore_git(commit rev-parse HEAD)
  predastore_git(description describe --tags --dirty --match v${PROJECT_VERSION})
  # A commit or a checkout appends to this file.
  predastore_git(reflog rev-parse --path-format=absolute --git-path logs/HEAD)
  if(EXISTS "${reflog}")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${reflog})
  endif()
endif()

if(description STREQUAL "v${PROJECT_VERSION}")
  set(commit_suffix "")
elseif(commit MATCHES "^[0-9a-f]+$")
  string(SUBSTRING "+${commit}" 0 11 commit_suffix)
else()
  set(commit_suffix "+unknown")
endif()
