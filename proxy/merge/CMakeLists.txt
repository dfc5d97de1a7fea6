# The mapper needs the state topic's threads, so it is compiled with them in the library `proxy`. The rest uses no
# sockets, and runs on the in-memory cluster.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp)
list(FILTER sources EXCLUDE REGEX "/state_mapper.cpp$")
add_library(merge ${sources})
target_link_libraries(merge PUBLIC copy_reading)
target_precompile_headers(merge REUSE_FROM kafka_client_lib)
compile_together(merge)
