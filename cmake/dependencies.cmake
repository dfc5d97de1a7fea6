# CONFIG: CMake 3.31 warns about its own, older module otherwise (CMP0167).
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS json)
find_package(Threads REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(yaml-cpp REQUIRED)
find_package(fmt REQUIRED)
find_package(CLI11 REQUIRED)
find_package(prometheus-cpp CONFIG REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(cares REQUIRED IMPORTED_TARGET libcares)
pkg_check_modules(zstd REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(lz4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(snappy REQUIRED IMPORTED_TARGET snappy)
pkg_check_modules(zlib REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(curl REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(sasl REQUIRED IMPORTED_TARGET libsasl2)
pkg_check_modules(kerberos REQUIRED IMPORTED_TARGET krb5 krb5-gssapi)

# Older versions cannot authenticate with SCRAM to Kafka 4.
pkg_check_modules(rdkafka QUIET IMPORTED_TARGET rdkafka>=2.6.1)
if(rdkafka_FOUND)
  message(STATUS "Using the system's librdkafka ${rdkafka_VERSION}")
else()
  include(${CMAKE_CURRENT_LIST_DIR}/librdkafka.cmake)
  message(STATUS "Using the pinned librdkafka ${librdkafka_version}")
  add_library(PkgConfig::rdkafka STATIC IMPORTED)
  set_target_properties(PkgConfig::rdkafka PROPERTIES IMPORTED_LOCATION ${librdkafka_prefix}/librdkafka.a)
  target_include_directories(PkgConfig::rdkafka INTERFACE ${librdkafka_prefix}/include)
  target_link_libraries(PkgConfig::rdkafka INTERFACE
    OpenSSL::SSL PkgConfig::sasl PkgConfig::zstd PkgConfig::lz4 PkgConfig::zlib Threads::Threads ${CMAKE_DL_LIBS})
  # Configures again if the cache was cleared.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${librdkafka_prefix}/librdkafka.a)
endif()

# Debian 12 calls the target yaml-cpp, Debian 13 yaml-cpp::yaml-cpp.
if(NOT TARGET yaml-cpp::yaml-cpp)
  add_library(yaml-cpp::yaml-cpp ALIAS yaml-cpp)
endif()
