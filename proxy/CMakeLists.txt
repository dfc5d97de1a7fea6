# The rooms that sessions, tests and commands share, from the lowest up.
add_library(proxy
  base/local_socket.cpp base/log.cpp base/recent.cpp base/signals.cpp
  net/asio.cpp net/connect.cpp net/listen.cpp net/proxy_header.cpp net/resolver.cpp
  net/stream.cpp net/tls.cpp
  clusters/access.cpp clusters/admin_client.cpp clusters/broker_connection.cpp clusters/brokers.cpp clusters/cluster.cpp
  clusters/login.cpp clusters/rdkafka_conf.cpp clusters/requests.cpp clusters/topic_client.cpp clusters/topic_configs.cpp
  base/scheduler.cpp clusters/client/error.cpp mirror/record_digest.cpp
  clusters/client/admin_requests.cpp clusters/client/channel.cpp clusters/client/client.cpp clusters/client/cluster.cpp
  clusters/client/fetcher.cpp clusters/client/group_requests.cpp clusters/client/log_requests.cpp
  state/configs.cpp state/end_offsets.cpp state/owner.cpp state/reader.cpp state/refusal.cpp state/store.cpp
  state/setup.cpp state/writer.cpp
  filters/collisions.cpp filters/request_filter.cpp filters/response_filter.cpp filters/response_reader.cpp
  filters/sasl_tokens.cpp filters/topic_ids.cpp
  mirror/appender.cpp mirror/comparison.cpp mirror/fetcher.cpp mirror/groups.cpp mirror/membership.cpp
  mirror/mirror.cpp mirror/own_id.cpp mirror/partition.cpp mirror/plan.cpp mirror/takeover.cpp mirror/topics.cpp
  session/admission.cpp session/deadlines.cpp session/dial.cpp session/events.cpp session/opening.cpp
  session/session.cpp
  server/certificates.cpp server/door.cpp server/history.cpp server/server.cpp server/service.cpp
  server/supervisor.cpp server/worker.cpp
  demo/mock_cluster.cpp demo/verbatim_mirror.cpp)
target_link_libraries(proxy PUBLIC dev codec mapping config Boost::headers Boost::json Threads::Threads OpenSSL::SSL
                                   PkgConfig::cares PkgConfig::rdkafka fmt::fmt)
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

add_executable(mirrorpid main.cpp ${CMAKE_CURRENT_BINARY_DIR}/first_configuration.cpp
  commands/check.cpp commands/configuration.cpp commands/decode.cpp commands/demo.cpp commands/health.cpp
  commands/map.cpp commands/mirror.cpp commands/producer_ids.cpp commands/serve.cpp commands/state_list.cpp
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
# g++ 12 inlines one half of a coroutine frame's allocation, and finds that the other does not match.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  set_source_files_properties(mirror/comparison.cpp PROPERTIES COMPILE_OPTIONS -Wno-mismatched-new-delete)
endif()
