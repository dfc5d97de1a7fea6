#include "proxy/kafka/clusters/auth/shared_tls.hpp"

#include <fmt/ranges.h>

#include <chrono>
#include <filesystem>
#include <map>
#include <mutex>
#include <vector>

namespace proxy::auth {
namespace {

std::string stamp_of(const std::string& path) {
  std::error_code ignored;
  return fmt::format("{} {} {}", path, std::filesystem::file_size(path, ignored),
                     std::filesystem::last_write_time(path, ignored).time_since_epoch().count());
}

std::vector<std::string> settings_of(const ClientTls& tls) {
  return {stamp_of(tls.ca_file),
          stamp_of(tls.crl_file),
          tls.ca_pem,
          tls.cipher_list,
          tls.curves,
          tls.signature_algorithms,
          fmt::format("{} {} {} {}", tls.checks_certificate, tls.checks_host, static_cast<int>(tls.terms.min_version),
                      tls.terms.ciphers)};
}

}  // namespace

Result<std::shared_ptr<SSL_CTX>> shared_client_tls(const ClientTls& tls) {
  using Clock = std::chrono::steady_clock;
  struct Recent {
    std::shared_ptr<SSL_CTX> context;
    Clock::time_point made_at;
  };
  constexpr std::chrono::minutes age_max{1};  // the system's CAs can change
  static std::mutex mutex;
  // Never destroyed, because OpenSSL may have cleaned up before the statics end.
  static auto& recent = *new std::map<std::vector<std::string>, Recent>();

  const bool has_certificate = !tls.certificate.cert_file.empty() || !tls.chain_pem.empty();
  const auto settings = settings_of(tls);
  const std::lock_guard lock(mutex);
  std::erase_if(recent, [&](const auto& entry) { return Clock::now() > entry.second.made_at + age_max; });
  if (const auto found = recent.find(settings); found != recent.end() && !has_certificate) return found->second.context;
  auto made = make_client_tls(tls);
  if (!made) return made.error();
  std::shared_ptr<SSL_CTX> context = std::move(*made);
  if (!has_certificate) recent[settings] = {context, Clock::now()};
  return context;
}

}  // namespace proxy::auth
