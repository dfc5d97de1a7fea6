add_subdirectory(console)
add_subdirectory(job_metrics)
add_subdirectory(service)

# The page that `explain` prints from. It has a library of its own, so that a change to it compiles nothing else.
set(findings_page ${PROJECT_SOURCE_DIR}/docs/findings.md)
set(embed_text ${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake)
add_custom_command(OUTPUT findings_page.cpp DEPENDS ${findings_page} ${embed_text} VERBATIM
  COMMAND ${CMAKE_COMMAND} -DINPUT=${findings_page} -DHEADER=proxy/app/console/explain/findings_page.hpp
          -DNAME=proxy::explain::findings_page -DOUTPUT=findings_page.cpp -P ${embed_text})
add_library(findings_page OBJECT ${CMAKE_CURRENT_BINARY_DIR}/findings_page.cpp)
target_link_libraries(findings_page PRIVATE dev)

# What `check` prints where a file is empty.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/config/first.yaml)
file(READ ${PROJECT_SOURCE_DIR}/config/first.yaml FIRST_CONFIGURATION)
configure_file(commands/first_configuration.cpp.in first_configuration.cpp @ONLY)

# The status page as a string literal.
file(READ admin/page.html PAGE)
file(CONFIGURE OUTPUT page_html.inc CONTENT "R\"html(@PAGE@)html\"\n" @ONLY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS admin/page.html)

# The demo as a program of its own, which ./demo.sh builds. mirrorpid reuses all of its objects but main.
set(demo_sources commands/demo.cpp commands/producer_ids.cpp demo/mock_merge.cpp demo/scenario.cpp)
add_library(demo STATIC ${demo_sources})
target_link_libraries(demo PUBLIC relay)
compile_quickly(demo asio_headers)
add_executable(mirrorpid_demo demo_main.cpp $<TARGET_OBJECTS:copy_demo> $<TARGET_OBJECTS:merge_demo>)
target_link_libraries(mirrorpid_demo PRIVATE demo)
set_target_properties(mirrorpid_demo PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

find_folder_sources(sources)
foreach(source demo_main.cpp ${demo_sources})
  list(REMOVE_ITEM sources ${CMAKE_CURRENT_SOURCE_DIR}/${source})
endforeach()
add_executable(mirrorpid ${sources} ${CMAKE_CURRENT_BINARY_DIR}/first_configuration.cpp)
target_include_directories(mirrorpid PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(mirrorpid PRIVATE demo service job_metrics console findings_page conversion CLI11::CLI11)
target_compile_definitions(mirrorpid PRIVATE MIRRORPID_VERSION="${PROJECT_VERSION}")
set_target_properties(mirrorpid PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
prepare_for_tsan(mirrorpid)
compile_quickly(mirrorpid asio_headers)
link_hot_files_first(mirrorpid)
