# The mirror's logic. It uses no sockets, so the simulation links it alone and it compiles without Asio.
file(GLOB replication_sources CONFIGURE_DEPENDS mirror/replication/*.cpp)
add_library(replication base/scheduler.cpp clusters/client/error.cpp mirror/record_digest.cpp ${replication_sources})
target_link_libraries(replication PUBLIC dev codec mapping OpenSSL::Crypto rdkafka fmt::fmt)
target_precompile_headers(replication PRIVATE
  <boost/intrusive/list.hpp> <boost/intrusive/set.hpp> <fmt/format.h> <chrono> <functional> <list> <map> <memory> <set>)

# The sync tasks and verify reach Kafka through the client's header alone, so they too compile without Asio.
file(GLOB task_sources CONFIGURE_DEPENDS mirror/*/*.cpp)
list(REMOVE_ITEM task_sources ${replication_sources})
add_library(mirror_tasks OBJECT ${task_sources}
  mirror/assignment.cpp mirror/bottleneck.cpp
  mirror/catch_up.cpp mirror/clusters.cpp mirror/engine.cpp mirror/selection.cpp)
target_link_libraries(mirror_tasks PRIVATE replication config Boost::json)
get_target_property(replication_headers replication PRECOMPILE_HEADERS)
target_precompile_headers(mirror_tasks PRIVATE ${replication_headers})

file(GLOB_RECURSE cluster_sources CONFIGURE_DEPENDS clusters/*.cpp)
list(FILTER cluster_sources EXCLUDE REGEX "/client/error\\.cpp$")
# The rooms that sessions, tests and commands share, from the lowest up.
add_library(proxy
  base/local_socket.cpp base/log.cpp base/recent.cpp base/signals.cpp
  net/asio.cpp net/connect.cpp net/listen.cpp net/proxy_header.cpp net/resolver.cpp
  net/stream.cpp net/tls.cpp
  ${cluster_sources}
  state/configs.cpp state/end_offsets.cpp state/owner.cpp state/reader.cpp state/refusal.cpp state/store.cpp
  state/setup.cpp state/writer.cpp
  filters/collisions.cpp filters/request_filter.cpp filters/response_filter.cpp filters/response_reader.cpp
  filters/sasl_tokens.cpp filters/topic_ids.cpp
  mirror/membership.cpp mirror/mirror.cpp $<TARGET_OBJECTS:mirror_tasks>
  session/admission.cpp session/deadlines.cpp session/dial.cpp session/events.cpp session/opening.cpp
  session/session.cpp
  server/certificates.cpp server/door.cpp server/history.cpp server/server.cpp server/service.cpp
  server/supervisor.cpp server/worker.cpp
  demo/mock_cluster.cpp demo/verbatim_mirror.cpp)
target_link_libraries(proxy PUBLIC replication dev codec mapping config Boost::headers Boost::json Threads::Threads OpenSSL::SSL
                                   PkgConfig::cares rdkafka fmt::fmt
                                   PkgConfig::curl PkgConfig::sasl PkgConfig::kerberos)
target_compile_definitions(proxy PUBLIC BOOST_ASIO_SEPARATE_COMPILATION)

# They are half of what a file with coroutines takes to compile. Public: also for those that use it, above all its tests.
target_precompile_headers(proxy PUBLIC
  <boost/asio/awaitable.hpp> <boost/asio/co_spawn.hpp> <boost/asio/ip/tcp.hpp> <boost/asio/steady_timer.hpp>
  <boost/asio/experimental/awaitable_operators.hpp> <boost/system/result.hpp> <fmt/format.h> <openssl/ssl.h>
  <chrono> <condition_variable> <functional> <map> <string> <thread> <vector>)

# What `check` prints where a file is empty.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/config/first.yaml)
file(READ ${PROJECT_SOURCE_DIR}/config/first.yaml FIRST_CONFIGURATION)
configure_file(commands/first_configuration.cpp.in first_configuration.cpp @ONLY)

file(GLOB_RECURSE command_sources CONFIGURE_DEPENDS commands/*.cpp)
add_executable(mirrorpid main.cpp ${CMAKE_CURRENT_BINARY_DIR}/first_configuration.cpp
  ${command_sources}
  server/admin.cpp server/metrics.cpp server/page.cpp server/process_metrics.cpp server/traffic_metrics.cpp)
# The status page as a string literal.
file(READ server/page.html PAGE)
file(CONFIGURE OUTPUT page_html.inc CONTENT "R\"html(@PAGE@)html\"\n" @ONLY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS server/page.html)
target_include_directories(mirrorpid PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(mirrorpid PRIVATE proxy CLI11::CLI11 prometheus-cpp::core)
target_compile_definitions(mirrorpid PRIVATE MIRRORPID_VERSION="${PROJECT_VERSION}")
set_target_properties(mirrorpid PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
prepare_for_tsan(mirrorpid)
