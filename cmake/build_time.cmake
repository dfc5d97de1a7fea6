# What keeps a build short.
option(UNITY "Compile the files of a target together, which makes a whole build faster" ON)
option(OPTIMISE_FULLY "Compile the program and librdkafka at -O2, not only the code that records pass through" OFF)

# NO_CACHE: a build folder must keep working after ccache has been removed.
find_program(ccache_program ccache NO_CACHE)
if(ccache_program AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # With relative paths, the packages' build and other clones reuse what one folder has compiled. ccache guesses the
    # compiler from its file name, and shares no precompiled header of an unknown one, such as a script named c++.
    set(ccache_mode CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_COMPILERTYPE=gcc)
    add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}/= -fno-working-directory)
  else()
    # clang's precompiled headers work only in the folder that has built them. Depend mode saves preprocessing.
    set(ccache_mode CCACHE_DEPEND=1)
    add_compile_options("$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
  endif()
  # ccache skips files with precompiled headers without this sloppiness.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_SLOPPINESS=pch_defines,time_macros ${ccache_mode} ${ccache_program})
endif()

# g++ spends a tenth of its time collecting garbage, unless it may use 1 GB first. scripts/jobs.sh allows for that.
add_compile_options($<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=524288>)

# Compiles a target's files in groups, so that they share the templates of Asio, fmt and the standard library. Names in
# unnamed namespaces must then differ between them.
function(compile_together)
  set_target_properties(${ARGN} PROPERTIES UNITY_BUILD ${UNITY} UNITY_BUILD_BATCH_SIZE 30)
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

# Precompiles headers once for all targets that have the same level of optimisation.
function(add_shared_headers name)
  file(CONFIGURE OUTPUT ${name}.cpp CONTENT "")
  add_library(${name} OBJECT ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp)
  target_link_libraries(${name} PRIVATE dev Boost::headers fmt::fmt)
  target_precompile_headers(${name} PRIVATE ${ARGN})
  set_property(TARGET ${name} PROPERTY CXX_COMPILER_LAUNCHER
               sh ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/remove_precompiled_header.sh ${CMAKE_CXX_COMPILER_LAUNCHER})
endfunction()

set(common_includes
  <boost/endian/arithmetic.hpp> <boost/intrusive/list.hpp> <boost/intrusive/set.hpp> <boost/system/result.hpp>
  <fmt/format.h> <algorithm> <chrono> <coroutine> <deque> <functional> <list> <map> <memory> <optional> <ranges> <set>
  <span> <variant>)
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
  target_precompile_headers(${target} REUSE_FROM ${headers})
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

# add_folder_library(NAME HEADERS [HOT pattern...] LINKS library...)
# The library of the current folder. Records pass through the HOT files, which are therefore optimised fully.
function(add_folder_library name headers)
  cmake_parse_arguments(PARSE_ARGV 2 part "" "" "HOT;LINKS")
  find_folder_sources(sources)
  if(part_HOT)
    add_library(${name}_hot OBJECT)
    foreach(pattern ${part_HOT})
      file(GLOB hot_sources ${pattern})
      if(NOT hot_sources)
        message(FATAL_ERROR "No file matches HOT ${pattern}. If the file has moved, name its new place.")
      endif()
      target_sources(${name}_hot PRIVATE ${hot_sources})
      list(REMOVE_ITEM sources ${hot_sources})
    endforeach()
    target_link_libraries(${name}_hot PRIVATE ${part_LINKS})
    compile_together(${name}_hot)
    list(PREPEND sources $<TARGET_OBJECTS:${name}_hot>)
    set_property(GLOBAL APPEND PROPERTY hot_objects $<TARGET_OBJECTS:${name}_hot>)
  endif()
  add_library(${name} STATIC ${sources})
  target_link_libraries(${name} PUBLIC ${part_LINKS})
  compile_quickly(${name} ${headers})
endfunction()

# The linker takes the first copy of an inline function, which should be one that is optimised fully.
function(link_hot_files_first program)
  get_property(objects GLOBAL PROPERTY hot_objects)
  target_sources(${program} PRIVATE ${objects})
endfunction()
