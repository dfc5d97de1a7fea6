#pragma once
#include <openssl/x509.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace proxy {

using Certificates = std::vector<std::shared_ptr<X509>>;

// In the text's order, up to the first one that is not valid PEM.
Certificates parse_certificates(const std::string& pem);

// Reads each file once, because parsing is slow and thousands of sources can name the same file.
class CertificateFiles {
 public:
  // Empty if the path is empty or the file cannot be read. The result lives as long as this object.
  const Certificates& read(const std::string& path);

 private:
  std::map<std::string, Certificates> files_;
};

}  // namespace proxy
