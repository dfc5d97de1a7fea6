file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(config STATIC ${sources})
target_link_libraries(config PUBLIC dev PRIVATE yaml-cpp::yaml-cpp fmt::fmt)
target_precompile_headers(config PUBLIC <algorithm> <chrono> <map> <optional> <string> <vector> PRIVATE <fmt/core.h>)
