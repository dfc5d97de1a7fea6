# Included in librdkafka's own project. Most of its files parse the same large header, which is precompiled here.
function(precompile_internal_header)
  target_precompile_headers(rdkafka PRIVATE ${PROJECT_SOURCE_DIR}/src/rdkafka_int.h)
  get_target_property(others rdkafka SOURCES)
  list(FILTER others EXCLUDE REGEX "^rd(kafka|unittest)")
  list(TRANSFORM others PREPEND ${PROJECT_SOURCE_DIR}/src/)
  set_source_files_properties(${others} TARGET_DIRECTORY rdkafka PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
endfunction()
cmake_language(DEFER CALL precompile_internal_header)
