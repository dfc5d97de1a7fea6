#include "proxy/app/commands/config_import.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "config/client_file.hpp"
#include "proxy/base/output.hpp"

namespace proxy {
namespace {

[[noreturn]] void throw_write_error(const std::string& path, int error) {
  throw std::system_error(error, std::generic_category(), path + " cannot be written");
}

void create_import_directory(const std::string& path) {
  if (mkdir(path.c_str(), 0755) != 0) throw_write_error(path, errno);
}

// A client file has its mode from the start, so that nobody else can open it before the secrets are in it.
void write_imported_file(const std::string& path, const config::conversion::OutputFile& file) {
  const int descriptor = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, file.is_secret ? 0600 : 0644);
  if (descriptor < 0) throw_write_error(path, errno);
  int error = 0;
  for (std::string_view rest = file.text; !rest.empty() && error == 0;) {
    const auto written = write(descriptor, rest.data(), rest.size());
    if (written >= 0)
      rest.remove_prefix(static_cast<std::size_t>(written));
    else if (errno != EINTR)
      error = errno;
  }
  if (close(descriptor) != 0 && error == 0) error = errno;
  if (error != 0) throw_write_error(path, error);
}

// Writes all folders or none, so that the command can be repeated.
void write_imported_folders(const std::string& directory, const config::conversion::Conversion& result) {
  create_import_directory(directory);
  try {
    for (const auto& folder : result.folders) {
      const auto path = std::filesystem::path(directory) / folder.name;
      create_import_directory(path);
      for (const auto& file : folder.files) write_imported_file(path / file.name, file);
    }
  } catch (const std::system_error&) {
    std::error_code ignored;  // the first error is the one to report
    std::filesystem::remove_all(directory, ignored);
    throw;
  }
}

}  // namespace

int import_config(const ConfigImportCommand& command) {
  if (std::error_code ignored; std::filesystem::exists(std::filesystem::symlink_status(command.directory, ignored))) {
    complain(command.directory + " exists: give --out a directory that does not exist yet");
    return exit_usage;
  }
  std::vector<config::conversion::InputFile> inputs;
  for (const auto& path : command.files) {
    auto text = config::read_file_start(path, config::conversion::input_size_max);  // convert() refuses more
    if (!text) {
      complain(path + " " + text.error());
      return exit_usage;
    }
    inputs.push_back({path, std::move(*text)});
  }
  const auto result = config::conversion::convert(inputs, command.choices);
  for (const auto& problem : result.unreadable) complain(to_string(problem));
  if (!result.unreadable.empty()) return exit_usage;
  try {
    const auto report = config_import_report(command, result);
    if (!result.folders.empty()) write_imported_folders(command.directory, result);
    std::fputs(report.c_str(), stdout);
  } catch (const std::system_error& error) {
    complain(error.what());
    return exit_failed;
  }
  return result.folders.empty() ? exit_findings : exit_done;
}

}  // namespace proxy
