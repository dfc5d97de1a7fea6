file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_folder_tests(config ${sources})
target_compile_definitions(config_tests PRIVATE EXAMPLE_CONFIG="${PROJECT_SOURCE_DIR}/config/example.yaml"
                                                FIRST_CONFIG="${PROJECT_SOURCE_DIR}/config/first.yaml")
