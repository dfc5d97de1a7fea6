# Builds a pinned, static librdkafka once per user and system release, and sets `librdkafka_prefix`.
# `cmake -P cmake/librdkafka.cmake` fills the cache without configuring the project.
cmake_minimum_required(VERSION 4.4)
include(${CMAKE_CURRENT_LIST_DIR}/hardening.cmake)

set(LIBRDKAFKA_ARCHIVE "$ENV{LIBRDKAFKA_ARCHIVE}" CACHE FILEPATH "librdkafka's source archive, for an offline build")

set(librdkafka_version 2.14.2)
# Each patch begins with its reason. They are applied in the order of their names.
file(GLOB librdkafka_patches ${CMAKE_CURRENT_LIST_DIR}/librdkafka/*.patch)
# The checksum is that of the archive in Debian's source package: a `git archive` of upstream's commit 6516057. The
# archive on upstream's release page has another top directory, and so another checksum.
set(librdkafka_sha256 4d53568c13717b167d12c7b2a0fe12aeb5d6bfe02de53df5b68f86d870a81b33)
set(librdkafka_directory confluentinc-librdkafka-6516057)
set(librdkafka_url https://deb.debian.org/debian/pool/main/libr/librdkafka/librdkafka_${librdkafka_version}.orig.tar.gz)
# For when the pool has dropped this version. Debian's snapshots name a file by its SHA-1.
set(librdkafka_other_urls
  https://snapshot.debian.org/file/c17925a33649621fbef639c995a3d98ec53ccfff
  https://api.github.com/repos/confluentinc/librdkafka/tarball/v${librdkafka_version})
# No copied record passes through librdkafka, so -O1 is enough.
set(librdkafka_level -O1)
if(OPTIMISE_FULLY)
  set(librdkafka_level -O2)
endif()
string(JOIN " " librdkafka_flags ${librdkafka_level} -g1 -std=gnu17 ${hardening_flags} ${fortify_flags})
# Without curl, because mirrorpid fetches OAuth tokens itself.
set(librdkafka_options
  -DCMAKE_BUILD_TYPE=None "-DCMAKE_C_FLAGS=${librdkafka_flags}"
  -DRDKAFKA_BUILD_STATIC=ON -DRDKAFKA_BUILD_EXAMPLES=OFF -DRDKAFKA_BUILD_TESTS=OFF
  -DWITH_SSL=ON -DWITH_SASL=ON -DWITH_ZLIB=ON -DWITH_ZSTD=ON -DENABLE_LZ4_EXT=ON -DWITH_CURL=OFF)
if(CMAKE_CROSSCOMPILING)
  list(APPEND librdkafka_options --toolchain ${CMAKE_TOOLCHAIN_FILE})
endif()

# Tries the system's package mirrors through apt, which knows their proxies, and then the URLs above.
function(download_librdkafka archive)
  set(apt_helper /usr/lib/apt/apt-helper)
  set(errors "")
  if(EXISTS ${apt_helper})
    cmake_host_system_information(RESULT codename QUERY DISTRIB_VERSION_CODENAME)
    # --no-release-info: container images have no package lists.
    execute_process(COMMAND apt-get indextargets --no-release-info --format "$(REPO_URI)"
                            "Release: ${codename}" "Component: main" OUTPUT_VARIABLE mirrors ERROR_QUIET)
    string(REGEX MATCHALL "[^\n]+" mirrors "${mirrors}")
    list(REMOVE_DUPLICATES mirrors)
    foreach(mirror IN LISTS mirrors)
      execute_process(COMMAND ${apt_helper} download-file
                              ${mirror}pool/main/libr/librdkafka/librdkafka_${librdkafka_version}.orig.tar.gz
                              ${archive} SHA256:${librdkafka_sha256}
                      TIMEOUT 600 RESULT_VARIABLE status OUTPUT_QUIET ERROR_VARIABLE error)
      if(status EQUAL 0)
        return()
      endif()
      string(APPEND errors "${error}")
    endforeach()
  endif()
  foreach(url IN LISTS librdkafka_url librdkafka_other_urls)
    file(DOWNLOAD ${url} ${archive} TLS_VERIFY ON INACTIVITY_TIMEOUT 60 TIMEOUT 600 STATUS result)
    list(POP_FRONT result status)
    if(status EQUAL 0)
      file(SHA256 ${archive} checksum)
      if(checksum STREQUAL librdkafka_sha256)
        return()
      endif()
      set(result "the SHA-256 checksum is ${checksum}, expected ${librdkafka_sha256}")
    endif()
    string(APPEND errors "${url}: ${result}\n")
  endforeach()
  message(FATAL_ERROR "Cannot download librdkafka:\n${errors}"
                      "Copy ${librdkafka_url} to this machine and configure with -DLIBRDKAFKA_ARCHIVE=FILE.")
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

  set(source ${work}/${librdkafka_directory})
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
  run_librdkafka_step(-S ${source} -B ${work}/build -G ${generator} ${librdkafka_options})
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
