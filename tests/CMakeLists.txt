find_package(Catch2 REQUIRED)  # 2 or 3: tests/support/catch.hpp hides the difference
include(Catch)

# Optimising the test cases takes longer than it saves. The code under test is in libraries.
set(unoptimised $<$<CONFIG:RelWithDebInfo>:-O0>)
add_shared_headers(test_headers <tests/support/catch.hpp> ${common_includes})
target_compile_options(test_headers PRIVATE ${unoptimised})
target_link_libraries(test_headers PRIVATE Catch2::Catch2)

# For code that only tests use.
function(compile_like_tests target)
  target_link_libraries(${target} PRIVATE Catch2::Catch2 fmt::fmt)
  target_compile_options(${target} PRIVATE ${unoptimised})
  precompile_headers(${target} REUSE_FROM test_headers)
  compile_together(${target})
endfunction()

# Finds the test cases of a program. One that warns `skipped: REASON` counts as skipped; Catch2 2 has no word for it.
function(discover_tests program prefix)
  target_link_libraries(${program} PRIVATE Catch2::Catch2WithMain)
  # Relative to the repository, because absolute paths would miss ccache in each clone.
  target_compile_definitions(${program} PRIVATE TEST_VECTORS="tests/vectors" FUZZ_CORPUS="tests/fuzz/corpus")
  compile_like_tests(${program})
  # Catch2 2 takes a program that cannot start for one without tests, so the run would pass without them.
  add_custom_command(TARGET ${program} POST_BUILD COMMAND ${program} --libidentify > /dev/null)
  # Catch2 2 splits a name at a semicolon, and succeeds if a name matches no test.
  catch_discover_tests(${program} TEST_PREFIX "${prefix}: " WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
                       PROPERTIES TIMEOUT 900 SKIP_REGULAR_EXPRESSION "warning:[^a-z]+skipped: "
                                  FAIL_REGULAR_EXPRESSION "No test cases matched")
endfunction()

# add_folder_tests(NAME LIBRARY...)
# The program NAME_tests, from the current folder's files. It links only these libraries, so that a forbidden dependency
# fails to link.
function(add_folder_tests name)
  find_folder_sources(sources)
  add_executable(${name}_tests ${sources})
  target_link_libraries(${name}_tests PRIVATE ${ARGN})
  discover_tests(${name}_tests ${name})
  prepare_for_tsan(${name}_tests)
endfunction()

foreach(folder support fuzz memory codec mapping config proxy end_to_end bench)
  add_subdirectory(${folder})
endforeach()
