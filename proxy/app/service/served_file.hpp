#pragma once
#include <sys/types.h>

#include <string>
#include <vector>

namespace proxy {

// Tells the commands on this machine which process serves a file, by the name of a socket that ends with the process.
class ServedFile {
 public:
  explicit ServedFile(const std::string& path);
  ~ServedFile();
  ServedFile(const ServedFile&) = delete;
  ServedFile& operator=(const ServedFile&) = delete;

 private:
  int socket_;
};

// More than one while a process has joined another.
std::vector<pid_t> processes_serving(const std::string& path);

}  // namespace proxy
