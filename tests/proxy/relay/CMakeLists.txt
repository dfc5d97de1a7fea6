add_folder_tests(relay relay_preflight filter_driver test_support)

add_subdirectory(driver)
add_subdirectory(steps)
