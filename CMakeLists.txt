cmake_minimum_required(VERSION 4.4)
project(mirrorpid VERSION 0.12.0 LANGUAGES CXX)

include(cmake/standard_library.cmake)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Build type" FORCE)
endif()

include(cmake/dev.cmake)           # warnings, hardening and sanitizers: the `dev` target that all of ours link
include(cmake/dependencies.cmake)  # what comes from the system, under one name on Debian 12 and 13
include(cmake/build_time.cmake)

option(BUILD_TESTING "Build the tests; needs Catch2" OFF)
include(CTest)

add_subdirectory(codec)
add_subdirectory(mapping)
add_subdirectory(config)
add_subdirectory(proxy)

if(BUILD_TESTING)
  add_subdirectory(tests)
elseif(FUZZ)
  add_subdirectory(tests/support)
  add_subdirectory(tests/fuzz)
endif()

include(cmake/package.cmake)  # last: what all others install
