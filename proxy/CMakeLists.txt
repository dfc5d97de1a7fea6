# The Kafka client above its seam. It uses no sockets, so it compiles without Asio.
file(GLOB client_sources CONFIGURE_DEPENDS clusters/client/*.cpp)
add_library(kafka_client_lib base/log.cpp base/recent.cpp base/scheduler.cpp ${client_sources})
target_link_libraries(kafka_client_lib PUBLIC dev codec mapping config Boost::json Threads::Threads OpenSSL::Crypto rdkafka
                                              fmt::fmt)
target_precompile_headers(kafka_client_lib PRIVATE
  <boost/intrusive/list.hpp> <boost/intrusive/set.hpp> <fmt/format.h> <algorithm> <chrono> <coroutine> <functional> <list>
  <map> <memory> <optional> <ranges> <set> <variant>)

# Who a client is. It does no I/O.
file(GLOB identity_sources CONFIGURE_DEPENDS identity/*.cpp)
add_library(identity ${identity_sources})
target_link_libraries(identity PUBLIC dev codec PRIVATE OpenSSL::Crypto)

# Connections to clusters.
file(GLOB cluster_sources CONFIGURE_DEPENDS net/*.cpp clusters/*.cpp clusters/auth/*.cpp clusters/wire/*.cpp)
add_library(clusters ${cluster_sources})
target_link_libraries(clusters PUBLIC kafka_client_lib identity Boost::headers OpenSSL::SSL PkgConfig::cares PkgConfig::curl
                                      PkgConfig::sasl PkgConfig::kerberos)
target_compile_definitions(clusters PUBLIC BOOST_ASIO_SEPARATE_COMPILATION)
# They are half of what a file with coroutines takes to compile.
set(asio_headers
  <boost/asio/awaitable.hpp> <boost/asio/co_spawn.hpp> <boost/asio/ip/tcp.hpp> <boost/asio/steady_timer.hpp>
  <boost/asio/experimental/awaitable_operators.hpp> <boost/system/result.hpp> <fmt/format.h> <openssl/ssl.h>
  <chrono> <condition_variable> <functional> <map> <string> <thread> <vector>)
target_precompile_headers(clusters PRIVATE ${asio_headers})

# The request and response streams use no sockets either, so the switch's simulation runs them.
file(GLOB_RECURSE filter_sources CONFIGURE_DEPENDS filters/*.cpp)
add_library(filters ${filter_sources})
target_link_libraries(filters PUBLIC kafka_client_lib)
target_precompile_headers(filters REUSE_FROM kafka_client_lib)

# Finding, backing up and restoring the state topic. The preflight needs it without the store's threads.
file(GLOB state_topic_sources CONFIGURE_DEPENDS state/topic/*.cpp)
add_library(state_topic ${state_topic_sources})
target_link_libraries(state_topic PUBLIC kafka_client_lib)
target_precompile_headers(state_topic REUSE_FROM kafka_client_lib)

add_subdirectory(copy)
add_subdirectory(merge)
add_subdirectory(mirror)

file(GLOB_RECURSE switching_sources CONFIGURE_DEPENDS switching/*.cpp)
add_library(switching ${switching_sources})
target_link_libraries(switching PUBLIC mirror_trial)
target_precompile_headers(switching REUSE_FROM copy)

# The rooms that sessions, tests and commands share, from the lowest up.
add_library(proxy
  base/local_socket.cpp base/signals.cpp
  state/configs.cpp state/end_offsets.cpp state/owner.cpp state/reader.cpp state/refusal.cpp state/store.cpp
  state/enrolments.cpp state/reservation_watch.cpp state/setup.cpp state/writer.cpp merge/state_mapper.cpp
  session/admission.cpp session/deadlines.cpp session/dial.cpp session/events.cpp session/gating.cpp
  session/opening.cpp session/session.cpp session/broker_offers.cpp session/identifying.cpp session/logging_in.cpp
  logins/broker_login.cpp logins/login_tests.cpp logins/user_folder.cpp logins/users.cpp
  server/certificates.cpp server/door.cpp server/history.cpp server/instance_thread.cpp
  server/forwarding_checks.cpp server/start_checks.cpp
  server/route_check.cpp server/server.cpp server/service.cpp server/supervisor.cpp server/worker.cpp
  demo/mock_cluster.cpp demo/mock_merge.cpp)
target_link_libraries(proxy PUBLIC filters copy_runner merge switching)
target_precompile_headers(proxy REUSE_FROM clusters)
# g++ inlines Asio's operator new for some coroutine frames but not its operator delete, and reports a mismatch.
target_compile_options(proxy PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)
# For those that use it, above all its tests.
target_precompile_headers(proxy INTERFACE ${asio_headers})

# What `check` prints where a file is empty.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/config/first.yaml)
file(READ ${PROJECT_SOURCE_DIR}/config/first.yaml FIRST_CONFIGURATION)
configure_file(commands/first_configuration.cpp.in first_configuration.cpp @ONLY)

file(GLOB_RECURSE command_sources CONFIGURE_DEPENDS commands/*.cpp)
add_executable(mirrorpid main.cpp ${CMAKE_CURRENT_BINARY_DIR}/first_configuration.cpp
  ${command_sources}
  server/admin.cpp server/copy_metrics.cpp server/login_metrics.cpp server/metrics.cpp server/page.cpp server/process_metrics.cpp
  server/switch_metrics.cpp server/traffic_metrics.cpp)
# The status page as a string literal.
file(READ server/page.html PAGE)
file(CONFIGURE OUTPUT page_html.inc CONTENT "R\"html(@PAGE@)html\"\n" @ONLY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS server/page.html)
target_include_directories(mirrorpid PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(mirrorpid PRIVATE proxy CLI11::CLI11 prometheus-cpp::core)
target_compile_definitions(mirrorpid PRIVATE MIRRORPID_VERSION="${PROJECT_VERSION}")
set_target_properties(mirrorpid PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
prepare_for_tsan(mirrorpid)

compile_together(identity kafka_client_lib clusters filters state_topic switching proxy mirrorpid)
optimise_lightly(switching mirrorpid)
set_source_files_properties(state/end_offsets.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)  # store.cpp has a `pause` too
