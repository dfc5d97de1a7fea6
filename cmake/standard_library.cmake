# Every build uses GCC 16's standard library, whichever compiler it has.

# clang would take the newest library below /usr, which is Debian's older one. cmake/arm64.cmake names its own.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND NOT CMAKE_CXX_FLAGS MATCHES "--gcc-install-dir")
  find_program(gxx_program g++ REQUIRED NO_CACHE)
  execute_process(COMMAND ${gxx_program} -print-libgcc-file-name OUTPUT_VARIABLE libgcc OUTPUT_STRIP_TRAILING_WHITESPACE
                  COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  string(APPEND CMAKE_CXX_FLAGS " --gcc-install-dir=${gcc_folder}")
  # The linker must be that of g++, whose assembler has built librdkafka: Debian 12's turns one of its relocations into a
  # wrong instruction, without a warning. Only with this sysroot does conda-forge's find what Debian's libraries need.
  # The loader would find Debian's libstdc++, so the program contains its own.
  execute_process(COMMAND ${gxx_program} -print-prog-name=ld OUTPUT_VARIABLE linker OUTPUT_STRIP_TRAILING_WHITESPACE
                  COMMAND_ERROR_IS_FATAL ANY)
  string(APPEND CMAKE_EXE_LINKER_FLAGS " --ld-path=${linker} --sysroot=/ -static-libstdc++")
endif()

try_compile(has_standard_library SOURCE_FROM_CONTENT library.cpp [[
  #include <version>
  static_assert(_GLIBCXX_RELEASE >= 16);
  int main() {}
]] NO_CACHE OUTPUT_VARIABLE output)
if(NOT has_standard_library)
  message(VERBOSE "${output}")
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} cannot build with the standard library of GCC 16 or later, which mirrorpid "
                      "needs. Put that GCC first on the PATH, as g++ and c++, and delete ${PROJECT_BINARY_DIR}. "
                      "See docs/install.md#toolchain.")
endif()
