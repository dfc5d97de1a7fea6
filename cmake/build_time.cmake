# What keeps a build short.
option(UNITY "Compile the files of a target together, which makes a whole build faster" ON)
option(OPTIMISE_FULLY "Compile the program and librdkafka at -O2, not only the code that records pass through" OFF)

# NO_CACHE: a build folder must keep working after ccache has been removed.
find_program(ccache_program ccache NO_CACHE)
if(ccache_program AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # With relative paths, the packages' build and other clones reuse what one folder has compiled. So no definition and
  # no generated source may contain an absolute path of the repository.
  set(ccache_settings CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1)
  add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # ccache skips files with precompiled headers without this sloppiness. It guesses the compiler from its file name,
    # and shares no precompiled header of an unknown one, such as a script named c++.
    list(APPEND ccache_settings CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_COMPILERTYPE=gcc)
    add_compile_options(-fno-working-directory)
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER env ${ccache_settings} ${ccache_program})
endif()

# g++ spends a tenth of its time collecting garbage, unless it may use 1 GB first. scripts/jobs.sh allows for that.
add_compile_options($<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=524288>)

# Compiles a target's files in groups, so that they share the templates of Asio, fmt and the standard library. Names in
# unnamed namespaces must then differ between them.
function(compile_together)
  set_target_properties(${ARGN} PROPERTIES UNITY_BUILD ${UNITY} UNITY_BUILD_BATCH_SIZE 30 UNITY_BUILD_RELOCATABLE ON)
endfunction()

# -O1, without the passes that take longest on coroutines. With OPTIMISE_FULLY, the build type's -O2 stays.
function(optimise_lightly target)
  if(OPTIMISE_FULLY)
    return()
  endif()
  set(skipped -fno-tree-pta -fno-ipa-modref -fno-thread-jumps -fno-tree-dominator-opts -fno-tree-dse -fno-dse
              -fno-inline-functions-called-once)
  target_compile_options(${target} PRIVATE "$<$<CONFIG:RelWithDebInfo>:-O1;$<$<CXX_COMPILER_ID:GNU>:${skipped}>>")
endfunction()

# clang's precompiled headers work only in the folder that has built them, so ccache could share nothing that uses them.
function(precompile_headers target)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    target_precompile_headers(${target} ${ARGN})
  endif()
endfunction()

# Precompiles headers once for all targets that have the same level of optimisation.
function(add_shared_headers name)
  file(CONFIGURE OUTPUT ${name}.cpp CONTENT "")
  add_library(${name} OBJECT ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp)
  target_link_libraries(${name} PRIVATE dev Boost::headers fmt::fmt)
  precompile_headers(${name} PRIVATE ${ARGN})
  set_property(TARGET ${name} PROPERTY CXX_COMPILER_LAUNCHER
               sh ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/remove_precompiled_header.sh ${CMAKE_CXX_COMPILER_LAUNCHER})
endfunction()

set(common_includes
  <boost/endian/arithmetic.hpp> <boost/intrusive/list.hpp> <boost/intrusive/set.hpp> <boost/system/result.hpp>
  <fmt/format.h> <algorithm> <chrono> <coroutine> <deque> <expected> <functional> <list> <map> <memory> <optional>
  <ranges> <set> <span> <variant>)
set(asio_includes
  <boost/asio/awaitable.hpp> <boost/asio/co_spawn.hpp> <boost/asio/ip/tcp.hpp> <boost/asio/steady_timer.hpp>
  <boost/json/value.hpp> <openssl/ssl.h> <condition_variable> <filesystem> <thread>)
add_shared_headers(common_headers ${common_includes})
add_shared_headers(asio_headers ${common_includes} ${asio_includes})
target_compile_definitions(asio_headers PRIVATE BOOST_ASIO_SEPARATE_COMPILATION)
target_link_libraries(asio_headers PRIVATE Boost::json)
optimise_lightly(common_headers)
optimise_lightly(asio_headers)

# For code that no record passes through.
function(compile_quickly target headers)
  compile_together(${target})
  optimise_lightly(${target})
  precompile_headers(${target} REUSE_FROM ${headers})
endfunction()

# The source files of the current folder and those below it, except in folders that have a CMakeLists.txt of their own.
function(find_folder_sources result)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
  file(GLOB_RECURSE others RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)
  foreach(other ${others})
    cmake_path(GET other PARENT_PATH folder)
    list(FILTER sources EXCLUDE REGEX "^${folder}/")
  endforeach()
  list(TRANSFORM sources PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
  set(${result} ${sources} PARENT_SCOPE)
endfunction()

# Moves the files that match the patterns out of the caller's `sources`, into a unit that is optimised fully.
function(take_hot_unit name patterns links)
  if(NOT patterns)
    return()
  endif()
  add_library(${name} OBJECT)
  foreach(pattern ${patterns})
    file(GLOB matches ${pattern})
    if(NOT matches)
      message(FATAL_ERROR "No file matches ${pattern} of ${name}. If the file has moved, name its new place.")
    endif()
    foreach(match ${matches})
      if(match IN_LIST sources)
        target_sources(${name} PRIVATE ${match})
        list(REMOVE_ITEM sources ${match})
      endif()
    endforeach()
  endforeach()
  target_link_libraries(${name} PRIVATE ${links})
  set_target_properties(${name} PROPERTIES OPTIMIZE_DEPENDENCIES ON)  # it needs only their headers
  compile_together(${name})
  list(PREPEND sources $<TARGET_OBJECTS:${name}>)
  set_property(GLOBAL APPEND PROPERTY hot_objects $<TARGET_OBJECTS:${name}>)
  return(PROPAGATE sources)
endfunction()

# add_folder_library(NAME HEADERS [HOT pattern...] [DEMO pattern...] LINKS library...)
# The library of the current folder. Records pass through the HOT files, which are therefore optimised fully. So are the
# DEMO files. They are all that the demo needs of this library, so it links them alone, as NAME_demo.
function(add_folder_library name headers)
  cmake_parse_arguments(PARSE_ARGV 2 part "" "" "HOT;DEMO;LINKS")
  find_folder_sources(sources)
  take_hot_unit(${name}_demo "${part_DEMO}" "${part_LINKS}")
  take_hot_unit(${name}_hot "${part_HOT}" "${part_LINKS}")
  add_library(${name} STATIC ${sources})
  target_link_libraries(${name} PUBLIC ${part_LINKS})
  compile_quickly(${name} ${headers})
endfunction()

# The linker takes the first copy of an inline function, which should be one that is optimised fully.
function(link_hot_files_first program)
  get_property(objects GLOBAL PROPERTY hot_objects)
  target_sources(${program} PRIVATE ${objects})
endfunction()
