# Rejects compilers that cannot build a correct program. gcc 12 destroys some temporaries in coroutines twice.
block()
  set(oldest_Clang 19)
  set(oldest_GNU 13)
  set(oldest ${oldest_${CMAKE_CXX_COMPILER_ID}})
  if(NOT oldest OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS oldest)
    message(FATAL_ERROR "Predastore needs clang ${oldest_Clang} or gcc ${oldest_GNU}, or a later version, but ${CMAKE_CXX_COMPILER} is "
            "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}. On Debian 12 and 13, run scripts/build without CXX. "
            "Elsewhere, install one of them, and repeat this command with --fresh -DCMAKE_CXX_COMPILER=PROGRAM.")
  endif()
endblock()
