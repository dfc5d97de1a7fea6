#include "proxy/app/service/config_fingerprint.hpp"

#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "config/load.hpp"
#include "tests/support/catch.hpp"

namespace config_fingerprint_test {
namespace {

namespace fs = std::filesystem;
using proxy::ConfigFingerprint;

// A configuration that names files in each possible way, and a watch that has stopped reading them.
class Watched {
 public:
  Watched() {
    fs::create_directories(folder / "old");
    fs::create_directory_symlink("old", folder / "data");
    for (const char* name : {"data/ca", "keytab", "store", "secret"}) write(name, "password=1");
    write("client", "ssl.truststore.location=" + path("store") + "\nssl.key.password=${f:" + path("secret") +
                        ":password}\nconfig.providers=f\nconfig.providers.f.class=x.FileConfigProvider\n");
    write("m.yaml", "version: 1\ndestination:\n  tls: {ca_file: " + path("data/ca") + ", cert_file: " + path("absent") +
                        "}\n  client: {sasl.kerberos.keytab: " + path("keytab") +
                        "}\n  client_file: " + path("client") + "\n");
    for (int second = 0; second < 3; ++second) look();
  }
  Watched(const Watched&) = delete;
  Watched& operator=(const Watched&) = delete;
  ~Watched() {
    std::error_code ignored;
    fs::remove_all(folder, ignored);
  }

  std::string path(const std::string& name) const { return folder / name; }
  void write(const std::string& name, const std::string& text) const {
    std::ofstream(folder / name, std::ios::app) << text;
  }
  std::uint64_t look(std::chrono::seconds later = std::chrono::seconds(1)) { return fingerprint(now_ += later); }
  std::uint64_t load() const {
    return config::load_file(path("m.yaml"), config::process_environment).config.fingerprint;
  }

  const fs::path folder = fs::temp_directory_path() / ("mirrorpid-watched-" + std::to_string(getpid()));
  ConfigFingerprint fingerprint{path("m.yaml")};

 private:
  ConfigFingerprint::Clock::time_point now_;
};

TEST_CASE("files that do not change are loaded again only after ten minutes") {
  Watched files;
  const auto loads = files.fingerprint.loads();
  for (int second = 0; second < 100; ++second) CHECK(files.look() == files.load());
  CHECK(files.fingerprint.loads() == loads);
  files.look(ConfigFingerprint::trust_time);
  CHECK(files.fingerprint.loads() == loads + 1);
}

TEST_CASE("a change of any named file shows at the next look, also if the file did not exist") {
  const std::string name = GENERATE("m.yaml", "data/ca", "absent", "keytab", "client", "store", "secret");
  CAPTURE(name);
  Watched files;
  const auto before = files.look();
  files.write(name, name == "m.yaml" ? "state: off\n" : "\npassword=2");
  CHECK(files.look() == files.load());
  CHECK(files.load() != before);
}

TEST_CASE("a swapped link shows at the next look, although the file has the same size and time") {
  Watched files;
  const auto before = files.look();
  fs::create_directory(files.folder / "new");
  files.write("new/ca", "password=2");
  fs::last_write_time(files.folder / "new/ca", fs::last_write_time(files.folder / "old/ca"));
  fs::create_directory_symlink("new", files.folder / "next");
  fs::rename(files.folder / "next", files.folder / "data");
  CHECK(files.look() != before);
}

}  // namespace
}  // namespace config_fingerprint_test
