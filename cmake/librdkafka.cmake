# Builds a pinned, static librdkafka once per user and system release, and sets `librdkafka_prefix`.
# `cmake -P cmake/librdkafka.cmake` fills the cache without configuring the project.
cmake_minimum_required(VERSION 4.4)
include(${CMAKE_CURRENT_LIST_DIR}/hardening.cmake)

set(LIBRDKAFKA_ARCHIVE "$ENV{LIBRDKAFKA_ARCHIVE}" CACHE FILEPATH "librdkafka's source archive, for an offline build")

set(librdkafka_version 2.16.0)
# The crate of the Rust bindings contains upstream's tag, unchanged. Unlike an archive that GitHub generates or one in
# Debian's pool, a published crate neither changes nor disappears.
set(librdkafka_url https://static.crates.io/crates/rdkafka-sys/rdkafka-sys-4.11.1%2B${librdkafka_version}.crate)
set(librdkafka_sha256 88df612f0d688c1fe3a7926af3a5efbf53b9dc9f95843bb9acdeda0e9a868616)
# Each patch begins with its reason. They are applied in the order of their names.
file(GLOB librdkafka_patches ${CMAKE_CURRENT_LIST_DIR}/librdkafka/*.patch)
# No copied record passes through librdkafka, so -O1 is enough.
set(librdkafka_level -O1)
if(OPTIMISE_FULLY)
  set(librdkafka_level -O2)
endif()
string(JOIN " " librdkafka_flags ${librdkafka_level} -g1 -std=gnu17 ${hardening_flags} ${fortify_flags})
# Without curl, because mirrorpid fetches OAuth tokens itself, and without histograms, which only statistics use.
set(librdkafka_options
  -DCMAKE_BUILD_TYPE=None "-DCMAKE_C_FLAGS=${librdkafka_flags}"
  -DRDKAFKA_BUILD_STATIC=ON -DRDKAFKA_BUILD_EXAMPLES=OFF -DRDKAFKA_BUILD_TESTS=OFF
  -DWITH_SSL=ON -DWITH_SASL=ON -DWITH_ZLIB=ON -DWITH_ZSTD=ON -DENABLE_LZ4_EXT=ON -DWITH_CURL=OFF
  -DWITH_HDRHISTOGRAM=OFF)
if(CMAKE_CROSSCOMPILING)
  list(APPEND librdkafka_options --toolchain ${CMAKE_TOOLCHAIN_FILE})
endif()

function(download_librdkafka archive)
  # conda-forge's CMake has certificates of its own, which lack those that an administrator has added for a proxy.
  set(system_certificates /etc/ssl/certs/ca-certificates.crt)
  if(EXISTS ${system_certificates} AND NOT CMAKE_TLS_CAINFO AND NOT DEFINED ENV{SSL_CERT_FILE})
    set(CMAKE_TLS_CAINFO ${system_certificates})
  endif()
  file(DOWNLOAD ${librdkafka_url} ${archive} INACTIVITY_TIMEOUT 60 TIMEOUT 600 STATUS result)
  list(POP_FRONT result status)
  if(NOT status EQUAL 0)
    message(FATAL_ERROR "Cannot download librdkafka: ${result}\n"
                        "Copy ${librdkafka_url} to this machine and configure with -DLIBRDKAFKA_ARCHIVE=FILE.")
  endif()
endfunction()

function(run_librdkafka_step)
  execute_process(COMMAND ${CMAKE_COMMAND} ${ARGN} RESULT_VARIABLE status OUTPUT_VARIABLE output ERROR_VARIABLE output)
  if(NOT status EQUAL 0)
    message(FATAL_ERROR "${output}\nCannot build librdkafka. It needs the packages in scripts/packages-build.txt.")
  endif()
endfunction()

function(build_librdkafka prefix)
  file(LOCK ${prefix}.lock GUARD FUNCTION TIMEOUT 3600)
  if(EXISTS ${prefix})
    return()
  endif()
  message(STATUS "Building librdkafka ${librdkafka_version} in ${prefix}")
  set(work ${prefix}.work)
  file(REMOVE_RECURSE ${work})
  file(MAKE_DIRECTORY ${work})

  set(archive "${LIBRDKAFKA_ARCHIVE}")
  if(NOT archive)
    set(archive ${work}/source.tar.gz)
    download_librdkafka(${archive})
  endif()
  file(SHA256 ${archive} checksum)
  if(NOT checksum STREQUAL librdkafka_sha256)
    message(FATAL_ERROR "${archive} has the SHA-256 checksum ${checksum}, expected ${librdkafka_sha256}. "
                        "Download ${librdkafka_url} and configure with -DLIBRDKAFKA_ARCHIVE=FILE.")
  endif()
  file(ARCHIVE_EXTRACT INPUT ${archive} DESTINATION ${work})

  file(GLOB source ${work}/rdkafka-sys-*/librdkafka)
  foreach(patch IN LISTS librdkafka_patches)
    run_librdkafka_step(-E env patch --strip=1 --fuzz=0 --forward --batch --directory=${source} --input=${patch})
  endforeach()
  set(generator "${CMAKE_GENERATOR}")
  if(NOT generator)
    set(generator Ninja)
  endif()
  set(jobs "$ENV{CMAKE_BUILD_PARALLEL_LEVEL}")
  if(NOT jobs)
    cmake_host_system_information(RESULT jobs QUERY NUMBER_OF_LOGICAL_CORES)
  endif()
  run_librdkafka_step(-S ${source} -B ${work}/build -G ${generator} ${librdkafka_options}
                      -DCMAKE_PROJECT_INCLUDE=${CMAKE_CURRENT_FUNCTION_LIST_DIR}/librdkafka/precompile.cmake)
  run_librdkafka_step(--build ${work}/build --target rdkafka --parallel ${jobs})

  # The rename keeps an interrupted build out of the cache.
  file(COPY ${work}/build/src/librdkafka.a ${source}/LICENSES.txt DESTINATION ${work}/result)
  file(COPY ${source}/src/rdkafka.h ${source}/src/rdkafka_mock.h DESTINATION ${work}/result/include/librdkafka)
  file(RENAME ${work}/result ${prefix})
  file(REMOVE_RECURSE ${work})
endfunction()

block(PROPAGATE librdkafka_prefix)
  if(IS_ABSOLUTE "$ENV{XDG_CACHE_HOME}")
    set(cache $ENV{XDG_CACHE_HOME}/mirrorpid)
  elseif(IS_DIRECTORY "$ENV{HOME}")
    set(cache $ENV{HOME}/.cache/mirrorpid)
  else()
    set(cache ${CMAKE_BINARY_DIR})
  endif()
  cmake_host_system_information(RESULT system QUERY DISTRIB_ID DISTRIB_VERSION_ID OS_PLATFORM)
  set(key "${system};${librdkafka_sha256};${librdkafka_options}")
  foreach(patch IN LISTS librdkafka_patches)
    file(SHA256 ${patch} checksum)
    list(APPEND key ${checksum})
  endforeach()
  string(SHA256 key "${key}")
  string(SUBSTRING ${key} 0 12 key)
  set(librdkafka_prefix ${cache}/librdkafka/${librdkafka_version}-${key})
endblock()
build_librdkafka(${librdkafka_prefix})
