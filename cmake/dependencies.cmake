find_package(Boost 1.81 REQUIRED COMPONENTS json)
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
# Read anew each time: from the cache, CMake passes this package's -isystem in another place, so that the second
# configuration of a folder would compile most files again.
unset(kerberos_FOUND CACHE)
pkg_check_modules(kerberos REQUIRED IMPORTED_TARGET krb5 krb5-gssapi)

# Not the system's: Debian 12's fails at SCRAM with Kafka 4, Debian 13's corrupts memory when a topic is recreated, and
# the sticky assignor needs a fix.
include(${CMAKE_CURRENT_LIST_DIR}/librdkafka.cmake)
add_library(rdkafka STATIC IMPORTED)
set_target_properties(rdkafka PROPERTIES IMPORTED_LOCATION ${librdkafka_prefix}/librdkafka.a)
target_include_directories(rdkafka INTERFACE ${librdkafka_prefix}/include)
target_link_libraries(rdkafka INTERFACE
  OpenSSL::SSL PkgConfig::sasl PkgConfig::zstd PkgConfig::lz4 PkgConfig::zlib Threads::Threads ${CMAKE_DL_LIBS})
# Configures again if the cache was cleared or a patch has changed.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${librdkafka_prefix}/librdkafka.a ${librdkafka_patches})

# Debian 12 calls the target yaml-cpp, Debian 13 yaml-cpp::yaml-cpp.
if(NOT TARGET yaml-cpp::yaml-cpp)
  add_library(yaml-cpp::yaml-cpp ALIAS yaml-cpp)
endif()
