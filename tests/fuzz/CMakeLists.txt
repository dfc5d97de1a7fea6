# Each NAME_fuzz.cpp has a function of targets.hpp. The unit tests replay its corpus. The preset `fuzz` makes a program
# of it: build/fuzz/tests/fuzz/NAME_fuzz tests/fuzz/corpus/NAME
add_custom_target(fuzzers)
function(add_fuzz_targets library)
  cmake_parse_arguments(PARSE_ARGV 1 fuzz "" "" "NAMES;LINKS")
  list(TRANSFORM fuzz_NAMES APPEND _fuzz.cpp OUTPUT_VARIABLE sources)
  add_library(${library} STATIC ${sources})
  target_link_libraries(${library} PUBLIC ${fuzz_LINKS})
  if(NOT FUZZ)
    compile_like_tests(${library})
    return()
  endif()
  foreach(name ${fuzz_NAMES})
    add_executable(${name}_fuzz main.cpp)
    target_link_libraries(${name}_fuzz PRIVATE ${library})
    target_link_options(${name}_fuzz PRIVATE -fsanitize=fuzzer)
    target_compile_definitions(${name}_fuzz PRIVATE FUZZ_TARGET=${name})
    add_dependencies(fuzzers ${name}_fuzz)
  endforeach()
endfunction()

add_fuzz_targets(codec_fuzz_targets NAMES api_versions endpoints record_reader walker LINKS codec test_support)
add_fuzz_targets(program_fuzz_targets
  NAMES client_file configuration conversion greeting jaas key_store proxy_header rebuild requests responses
        server_names state_records switch_journal token_response
  LINKS conversion filters kafka switching)

if(BUILD_TESTING)
  add_executable(corpus_tests replay_filters_test.cpp)
  target_link_libraries(corpus_tests PRIVATE program_fuzz_targets)
  discover_tests(corpus_tests corpus)
endif()
