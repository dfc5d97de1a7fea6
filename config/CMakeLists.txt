file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(config STATIC ${sources})
target_link_libraries(config PUBLIC dev PRIVATE yaml-cpp::yaml-cpp fmt::fmt)
compile_quickly(config common_headers)
