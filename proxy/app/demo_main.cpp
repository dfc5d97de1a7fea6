// `mirrorpid demo` as a program of its own, which takes less than half as long to build: mirrorpid_demo text|json
// Only ./demo.sh runs it. That script reads the options, because CLI11 is slow to compile.
#include <cstdio>
#include <string_view>

#include "proxy/app/commands/demo.hpp"

int main(int argc, char** argv) {
  const int result = proxy::run_demo({.as_json = argc > 1 && std::string_view(argv[1]) == "json"});
  return std::fflush(stdout) == 0 ? result : 1;
}
