#include "proxy/app/service/served_file.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <span>

#include "codec/crc32c.hpp"
#include "proxy/base/local_socket.hpp"
#include "proxy/base/log.hpp"
#include "proxy/base/number.hpp"

namespace proxy {
namespace {

// The file itself is not resolved, because Kubernetes updates it by changing where a link leads.
std::string name_prefix(const std::string& path) {
  std::error_code ignored;
  const auto absolute = std::filesystem::absolute(path, ignored);
  const auto name = (std::filesystem::weakly_canonical(absolute.parent_path(), ignored) / absolute.filename()).string();
  return fmt::format("@mirrorpid/file/{:08x}/", codec::crc32c(std::as_bytes(std::span(name))));
}

}  // namespace

ServedFile::ServedFile(const std::string& path) : socket_(socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0)) {
  const LocalAddress address(name_prefix(path) + std::to_string(getpid()));
  if (socket_ < 0 || bind(socket_, address.data(), address.size) != 0)
    log::debug("`reload --config` will not find this process");
}

ServedFile::~ServedFile() {
  close(socket_);
}

std::vector<pid_t> processes_serving(const std::string& path) {
  const auto prefix = name_prefix(path);
  std::vector<pid_t> processes;
  std::ifstream sockets("/proc/net/unix");
  for (std::string line; std::getline(sockets, line);)
    if (const auto at = line.find(prefix); at != std::string::npos)
      processes.push_back(number_or<pid_t>(line.substr(at + prefix.size()), 0));
  return processes;
}

}  // namespace proxy
