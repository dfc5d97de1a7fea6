add_folder_tests(config
  broken_file_test.cpp fingerprint_test.cpp host_port_test.cpp load_test.cpp overlap_test.cpp parse_test.cpp secrets_test.cpp
  mirrors_test.cpp syntax_test.cpp)
target_compile_definitions(config_tests PRIVATE EXAMPLE_CONFIG="${PROJECT_SOURCE_DIR}/config/example.yaml"
                                                FIRST_CONFIG="${PROJECT_SOURCE_DIR}/config/first.yaml")
