#pragma once
#include <set>
#include <string>
#include <vector>

#include "config/client_file.hpp"
#include "config/types/cluster.hpp"

// What a user's file means. These functions derive no keys, open no stores and ask no server.
namespace proxy {

// What a folder's files are for.
struct FileUse {
  std::vector<const config::Destination*> clusters = {};  // that have it as `logins`
  bool has_passwords = false;                             // a listener has it under `passwords`
};

// Printable lines with their places, and without secrets.
struct FileFindings {
  std::set<std::string> problems = {};  // they fail `check`
  std::set<std::string> warnings = {};

  void add(const FileFindings& other) {
    problems.insert_range(other.problems);
    warnings.insert_range(other.warnings);
  }
};

struct JudgedFile {
  struct Content {
    std::vector<config::Cluster> logins = {};  // one for each of FileUse::clusters
    std::string name = {}, password = {};      // that a client must bring. If either is empty, none matches
  };
  std::optional<Content> content = {};  // nothing: the file is refused
  FileFindings findings = {};
};

// A login inherits its cluster's `tls`: the CA, minimum version, ciphers and server name. It inherits neither the
// client certificate nor the `client` properties, with which the user would act as mirrorpid's own principal.
JudgedFile judge_user_file(const std::string& path, const config::ClientFile& file, const FileUse& use);

// Whom the SASL settings name, such as "User:shop" or "the AWS profile shop". Empty: they name nobody, or are not used.
std::string sasl_identity(const config::Cluster& settings);
// The identities that the process has without any setting. `default_cache` is that of Kerberos.
std::set<std::string> ambient_identities(const config::Environment& environment, const std::string& default_cache);
// A Kerberos principal may be written without its realm.
bool is_same_identity(const std::string& one, const std::string& other);

}  // namespace proxy
