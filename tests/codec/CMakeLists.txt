add_folder_tests(codec
  api_names_test.cpp api_versions_test.cpp crc32c_test.cpp cursor_test.cpp endpoints_drawn_test.cpp endpoints_test.cpp
  message_reader_test.cpp messages_test.cpp record_batch_test.cpp records_test.cpp share_fetch_tail_test.cpp
  splice_test.cpp translated_fields_test.cpp walker_test.cpp
  batch_writer_test.cpp record_reader_test.cpp ../fuzz/record_reader_fuzz.cpp
  ../fuzz/api_versions_fuzz.cpp ../fuzz/endpoints_fuzz.cpp ../fuzz/replay_test.cpp ../fuzz/walker_fuzz.cpp
  ../support/encoder.cpp ../support/json.cpp ../support/trace.cpp ../support/vectors.cpp)
target_compile_definitions(codec_tests PRIVATE FUZZ_CORPUS="${PROJECT_SOURCE_DIR}/tests/fuzz/corpus")
target_link_libraries(codec_tests PRIVATE Boost::json PkgConfig::zstd)
