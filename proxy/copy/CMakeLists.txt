# What mirrors and merges share. Only runner/ uses sockets, so the rest compiles without Asio and runs on the in-memory
# cluster. Records pass through reading/, which is therefore optimised fully.
file(GLOB sources CONFIGURE_DEPENDS model/*.cpp topics/*.cpp preflight/*.cpp)
add_library(copy ${sources})
target_link_libraries(copy PUBLIC kafka_client_lib state_topic)
optimise_lightly(copy)
# g++ 14 takes precompiled headers only from its own level of optimisation.
get_target_property(client_headers kafka_client_lib PRECOMPILE_HEADERS)
target_precompile_headers(copy PRIVATE ${client_headers})

file(GLOB sources CONFIGURE_DEPENDS reading/*.cpp records/*.cpp)
add_library(copy_reading ${sources})
target_link_libraries(copy_reading PUBLIC copy)
target_precompile_headers(copy_reading REUSE_FROM kafka_client_lib)

file(GLOB sources CONFIGURE_DEPENDS runner/*.cpp)
add_library(copy_runner ${sources})
target_link_libraries(copy_runner PUBLIC copy_reading clusters)
target_precompile_headers(copy_runner REUSE_FROM clusters)

compile_together(copy copy_reading copy_runner)
