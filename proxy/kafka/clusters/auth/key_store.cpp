#include "proxy/kafka/clusters/auth/key_store.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/sha.h>

#include <cstdint>

#include "proxy/kafka/clusters/auth/bundled.hpp"
#include "proxy/kafka/clusters/auth/owned.hpp"

namespace proxy::auth {
namespace {

constexpr std::size_t digest_size = SHA_DIGEST_LENGTH;
constexpr std::string_view pem_begin = "-----BEGIN ";
constexpr const char* corrupt = "is truncated or corrupt";
constexpr const char* wrong_password = "cannot be opened: its password is wrong or missing, or the file is corrupt";

const unsigned char* data_of(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(std::to_address(bytes.begin()));
}

std::string pem_from(const auto& write) {
  const Owned<BIO, BIO_free> out(BIO_new(BIO_s_mem()));
  write(out.get());
  std::string text(BIO_ctrl_pending(out.get()), '\0');
  BIO_read(out.get(), text.data(), static_cast<int>(text.size()));
  return text;
}

std::string to_pem(const char* label, std::string_view der) {
  return pem_from([&](BIO* out) { PEM_write_bio(out, label, "", data_of(der), std::ssize(der)); });
}

std::string to_pem(const X509* certificate) {
  return pem_from([&](BIO* out) { PEM_write_bio_X509(out, certificate); });
}

std::string sha1(const std::string& bytes) {
  std::string digest(digest_size, '\0');
  SHA1(data_of(bytes), bytes.size(), reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

std::string to_utf16be(const std::string& text) {
  int size = 0;
  auto* units = OPENSSL_utf82uni(text.c_str(), -1, nullptr, &size);
  if (units == nullptr) return {};
  std::string bytes(units, units + size - 2);  // without the terminator
  OPENSSL_free(units);
  return bytes;
}

// JKS stores a salt, the key XORed with a chain of SHA-1 digests, and a checksum.
Result<std::string> decrypt_jks_key(std::string_view der, const std::string& password) {
  const auto* next = data_of(der);
  const Owned<X509_SIG, X509_SIG_free> info(d2i_X509_SIG(nullptr, &next, std::ssize(der)));
  if (!info) return Failure{corrupt};
  const ASN1_OCTET_STRING* octets = nullptr;
  X509_SIG_get0(info.get(), nullptr, &octets);
  const std::string encrypted(octets->data, octets->data + octets->length);
  if (encrypted.size() <= 2 * digest_size) return Failure{corrupt};

  const auto secret = to_utf16be(password);
  auto block = encrypted.substr(0, digest_size);
  auto key = encrypted.substr(digest_size, encrypted.size() - 2 * digest_size);
  for (std::size_t i = 0; i < key.size(); ++i) {
    if (i % digest_size == 0) block = sha1(block.insert(0, secret));
    key[i] = static_cast<char>(key[i] ^ block[i % digest_size]);
  }
  if (!encrypted.ends_with(sha1(secret + key)))
    return Failure{"has a key that cannot be decrypted: check ssl.key.password"};
  return {boost::system::in_place_value, to_pem("PRIVATE KEY", key)};
}

struct JksReader {
  std::string_view rest;
  bool is_truncated = false;

  std::string_view take(std::size_t size) {
    if (size > rest.size()) is_truncated = true;
    const auto bytes = rest.substr(0, size);
    rest.remove_prefix(bytes.size());
    return bytes;
  }
  std::uint32_t number(std::size_t size = 4) {
    std::uint32_t value = 0;
    for (const char byte : take(size)) value = value << 8U | static_cast<unsigned char>(byte);
    return value;
  }
};

Result<KeyStore> decode_jks(std::string_view bytes, const std::string& password,
                            const std::optional<std::string>& key_password) {
  constexpr std::uint32_t key_entry = 1, certificate_entry = 2;
  JksReader in{bytes.substr(4)};
  const auto version = in.number();
  if (version != 1 && version != 2) return Failure{corrupt};
  KeyStore store;
  std::string_view first_key;
  for (auto entries = in.number(); entries > 0; --entries) {
    const auto type = in.number();
    if (type != key_entry && type != certificate_entry) return Failure{corrupt};
    in.take(in.number(2));  // alias
    in.take(8);             // creation time
    const auto key = type == key_entry ? in.take(in.number()) : std::string_view();
    std::string chain;
    for (auto count = type == key_entry ? in.number() : 1; count > 0; --count) {
      if (version == 2) in.take(in.number(2));  // certificate type
      const auto der = in.take(in.number());
      if (in.is_truncated || der.empty()) return Failure{corrupt};
      const auto certificate = to_pem("CERTIFICATE", der);
      if (chain.empty()) store.certificates += certificate;
      chain += certificate;
    }
    if (key.empty() || !first_key.empty()) continue;
    first_key = key;
    store.chain = chain;
  }
  if (in.rest.size() < digest_size) return Failure{corrupt};
  const std::string content(bytes.substr(0, bytes.size() - in.rest.size()));
  constexpr const char* format_salt = "Mighty Aphrodite";
  if (!password.empty() && !in.rest.starts_with(sha1(to_utf16be(password) + format_salt + content)))
    return Failure{wrong_password};
  if (!key_password || first_key.empty()) return store;
  auto key = decrypt_jks_key(first_key, *key_password);
  if (!key) return key.error();
  store.key = std::move(*key);
  return store;
}

// Java 8 and OpenSSL 1 encrypt the certificates of a PKCS12 store with RC2.
bool load_legacy_ciphers() {
  static const auto* const provider = [] {
    const auto bundled = beside_library("OSSL_PROVIDER_try_load", "ossl-modules/legacy.so");
    return OSSL_PROVIDER_try_load(nullptr, bundled.empty() ? "legacy" : bundled.c_str(), 1);
  }();
  return provider != nullptr;
}

std::optional<KeyStore> unpack_pkcs12(PKCS12* file, const char* password) {
  EVP_PKEY* key = nullptr;
  X509* certificate = nullptr;
  STACK_OF(X509)* others = nullptr;
  std::optional<KeyStore> store;
  if (PKCS12_parse(file, password, &key, &certificate, &others) == 1) {
    store.emplace();
    if (certificate) store->certificates = to_pem(certificate);
    for (int i = 0; i < sk_X509_num(others); ++i) store->certificates += to_pem(sk_X509_value(others, i));
    if (key && certificate) {
      store->key =
          pem_from([&](BIO* out) { PEM_write_bio_PrivateKey(out, key, nullptr, nullptr, 0, nullptr, nullptr); });
      // The store may also hold unrelated CAs, which must not be sent as part of the chain.
      auto* chain = X509_build_chain(certificate, others, nullptr, 0, nullptr, nullptr);
      store->chain = to_pem(certificate);
      for (int i = 1; i < sk_X509_num(chain); ++i) store->chain += to_pem(sk_X509_value(chain, i));
      sk_X509_pop_free(chain, X509_free);
    }
  }
  EVP_PKEY_free(key);
  X509_free(certificate);
  sk_X509_pop_free(others, X509_free);
  return store;
}

Result<KeyStore> decode_pkcs12(std::string_view bytes, const std::string& password) {
  constexpr long iterations_max = 1'000'000;
  const auto* next = data_of(bytes);
  const Owned<PKCS12, PKCS12_free> file(d2i_PKCS12(nullptr, &next, std::ssize(bytes)));
  if (!file) return Failure{"is not a JKS, PKCS12 or PEM store: convert it with keytool -importkeystore"};
  const ASN1_INTEGER* iterations = nullptr;
  PKCS12_get0_mac(nullptr, nullptr, nullptr, &iterations, file.get());
  const auto count = ASN1_INTEGER_get(iterations);
  if (count < 0 || count > iterations_max) return failure("uses more than {} iterations", iterations_max);

  const bool has_mac = PKCS12_mac_present(file.get()) == 1;
  const char* secret = has_mac ? password.c_str() : nullptr;
  auto store = unpack_pkcs12(file.get(), secret);
  if (!store && has_mac && PKCS12_verify_mac(file.get(), secret, -1) != 1) return Failure{wrong_password};
  if (!store && load_legacy_ciphers()) store = unpack_pkcs12(file.get(), secret);
  if (!store)
    return Failure{"cannot be decrypted: export it again with AES and one password for the store and its key"};
  return *store;
}

bool is_jks(std::string_view bytes) {
  return bytes.starts_with("\xfe\xed\xfe\xed");
}

}  // namespace

bool is_pem(std::string_view bytes) {
  return !is_jks(bytes) && bytes.contains(pem_begin);
}

Result<KeyStore> decode_key_store(std::string_view bytes, const std::string& password,
                                  const std::optional<std::string>& key_password) {
  auto store = is_jks(bytes) ? decode_jks(bytes, password, key_password) : decode_pkcs12(bytes, password);
  ERR_clear_error();
  return store;
}

std::string reflow_pem(std::string_view text) {
  constexpr std::string_view dashes = "-----";
  constexpr std::size_t line_size = 64;
  constexpr auto npos = std::string_view::npos;
  if (text.find("\nProc-Type:") != npos) return std::string(text);  // headers need their own line breaks
  std::string pem;
  for (auto rest = text;;) {
    const auto begin = rest.find(pem_begin);
    if (begin == npos) return pem.empty() ? std::string(text) : pem;
    rest.remove_prefix(begin + pem_begin.size());
    const auto label = rest.substr(0, rest.find(dashes));
    const auto body_begin = label.size() + dashes.size(), body_end = rest.find("-----END ", body_begin);
    if (body_end == npos) return std::string(text);
    std::string body(rest.substr(body_begin, body_end - body_begin));
    std::erase_if(body, [](unsigned char c) { return c <= ' '; });
    pem += fmt::format("-----BEGIN {}-----\n", label);
    for (std::size_t i = 0; i < body.size(); i += line_size) pem += body.substr(i, line_size) + '\n';
    pem += fmt::format("-----END {}-----\n", label);
    rest.remove_prefix(body_end);
  }
}

}  // namespace proxy::auth
