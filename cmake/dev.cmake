# What every target of ours links: warnings, hardening and, when SANITIZE names some, sanitizers.
option(WARNINGS_ARE_ERRORS "Stop at the first warning of g++ 16 or clang 22" OFF)
set(SANITIZE "" CACHE STRING "Sanitizers as -fsanitize takes them, e.g. address,undefined")
option(FUZZ "Build the fuzz targets; needs clang and its compiler-rt" OFF)

# Functions and lines, which is what a stack trace needs; variables would take a quarter of the time to compile.
# Without NDEBUG, so that our few calls of assert() stay.
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1 -DBOOST_DISABLE_ASSERTS")
set(CMAKE_CXX_FLAGS_DEBUG "-g1")

# There are no modules, and looking for them would preprocess every file once more.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

add_library(dev INTERFACE)
target_compile_features(dev INTERFACE cxx_std_23)
target_include_directories(dev INTERFACE ${PROJECT_SOURCE_DIR})
target_compile_options(dev INTERFACE -Wall -Wextra -Wpedantic -Wconversion)
# Where files are compiled together, one file's constant would count as shadowed by the variables of the next.
set(is_unity "$<BOOL:$<TARGET_PROPERTY:UNITY_BUILD>>")
target_compile_options(dev INTERFACE "$<$<NOT:${is_unity}>:-Wshadow>"
                       "$<$<AND:${is_unity},$<CXX_COMPILER_ID:GNU>>:-Wshadow=local;-Wno-subobject-linkage>")
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # Not ours: the macros of librdkafka's rd_kafka_producev, and __COUNTER__ in those of Catch2.
  target_compile_options(dev INTERFACE -Wno-gnu-statement-expression-from-macro-expansion -Wno-c2y-extensions)
endif()
# Only for the compilers that CI runs: a warning that CI cannot see must not stop a user's build.
if(WARNINGS_ARE_ERRORS AND "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES "^(GNU 16|Clang 22)")
  target_compile_options(dev INTERFACE -Werror)
endif()

include(${CMAKE_CURRENT_LIST_DIR}/hardening.cmake)
target_compile_options(dev INTERFACE -fPIE -D_GLIBCXX_ASSERTIONS)
target_link_options(dev INTERFACE ${hardening_link_flags})
# CMake would pad the library search path with an empty entry, which stands for the current directory.
set(CMAKE_BUILD_WITH_INSTALL_RPATH ON)
if(NOT SANITIZE)  # sanitizers do not see into fortified calls
  target_compile_options(dev INTERFACE ${hardening_flags} ${fortify_flags})
endif()

if(SANITIZE)
  target_compile_options(dev INTERFACE -fsanitize=${SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_link_options(dev INTERFACE -fsanitize=${SANITIZE})
  if(SANITIZE MATCHES "thread" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # Asio's fences: TSan does not model them, and Asio does not rely on them alone.
    target_compile_options(dev INTERFACE -Wno-tsan)
  endif()
  if(SANITIZE MATCHES "address" AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    # As g++ does: a heap for what was on the stack would nearly double the time of the unit tests.
    target_compile_options(dev INTERFACE -fsanitize-address-use-after-return=never)
  endif()
  if(SANITIZE MATCHES "undefined" AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    # A coroutine's resume pointer has no type that could be checked.
    target_compile_options(dev INTERFACE -fno-sanitize=function)
    # The check of dynamic types opens a pipe, so it reports valid objects in the tests that exhaust file descriptors.
    set(is_in_proxy "$<PATH:IS_PREFIX,${PROJECT_SOURCE_DIR}/proxy,$<TARGET_PROPERTY:SOURCE_DIR>>")
    target_compile_options(dev INTERFACE "$<${is_in_proxy}:-fno-sanitize=vptr>")
  endif()
endif()
if(FUZZ)
  target_compile_options(dev INTERFACE -fsanitize=fuzzer-no-link)
endif()

# Programs that use librdkafka and run under the thread sanitizer: see tests/support/tsan_threads.cpp.
function(prepare_for_tsan program)
  if(SANITIZE MATCHES "thread")
    target_sources(${program} PRIVATE ${PROJECT_SOURCE_DIR}/tests/support/tsan_threads.cpp)
    set_target_properties(${program} PROPERTIES ENABLE_EXPORTS ON)
  endif()
endfunction()
