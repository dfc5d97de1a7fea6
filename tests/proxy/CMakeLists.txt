file(GLOB sources CONFIGURE_DEPENDS *.cpp)
# Exhaustive tests spend their time in this file, so it is optimised.
list(FILTER sources EXCLUDE REGEX "/filters.cpp$")
add_part(filter_driver common_headers SOURCES filters.cpp LINKS filters)

add_folder_tests(proxy ${sources}
  ../fuzz/configuration_fuzz.cpp ../fuzz/proxy_header_fuzz.cpp ../fuzz/replay_filters_test.cpp ../fuzz/requests_fuzz.cpp
  ../fuzz/responses_fuzz.cpp ../fuzz/state_records_fuzz.cpp ../fuzz/switch_journal_fuzz.cpp
  ../fuzz/greeting_fuzz.cpp
  ../fuzz/client_file_fuzz.cpp ../fuzz/jaas_fuzz.cpp ../fuzz/key_store_fuzz.cpp ../fuzz/token_response_fuzz.cpp
  ${PROJECT_SOURCE_DIR}/proxy/commands/presentation.cpp
  ../support/encoder.cpp ../support/json.cpp ../support/trace.cpp ../support/vectors.cpp)
target_link_libraries(proxy_tests PRIVATE filter_driver)
target_compile_definitions(proxy_tests PRIVATE FUZZ_CORPUS="${PROJECT_SOURCE_DIR}/tests/fuzz/corpus")
prepare_for_tsan(proxy_tests)
add_subdirectory(steps)
