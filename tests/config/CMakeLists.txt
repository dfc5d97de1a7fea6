add_folder_tests(config config)
target_compile_definitions(config_tests PRIVATE EXAMPLE_CONFIG="config/example.yaml" FIRST_CONFIG="config/first.yaml")

add_subdirectory(conversion)
