#pragma once
#include <boost/json/value.hpp>
#include <exception>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "proxy/clusters/client/registry.hpp"
#include "proxy/merge/schemas/framing.hpp"

// The registries' API without I/O. A decision reads the responses to its requests in their order, and ends at the first
// request that has none yet. The caller sends that request, and runs the decision again.
namespace proxy::schemas {

enum class Side : std::uint8_t { source, destination };

// "the source's schema registry"
std::string registry_name(Side side);

struct Request {
  Side side;
  kafka::RegistryRequest http;
};

struct Response {
  long status;
  boost::json::value body;  // null if it is not JSON
};

bool is_temporary(long status);

// Why an id has no translation.
struct Obstacle {
  enum class Kind : std::uint8_t {
    unknown,      // the bytes may not be an id at all
    refused,      // it lasts until somebody acts
    unavailable,  // a retry can succeed
  };

  Kind kind;
  std::string message;
  std::string remedy = {};
};

// Ends a decision early.
struct Interruption : std::exception {
  explicit Interruption(std::variant<Request, Obstacle> its_cause) : cause(std::move(its_cause)) {}

  std::variant<Request, Obstacle> cause;
};

struct SubjectVersion {
  std::string subject;
  std::int32_t version = 0;

  auto operator<=>(const SubjectVersion&) const = default;
};

struct Reference {
  std::string name;
  SubjectVersion target;

  auto operator<=>(const Reference&) const = default;
};

// The texts point into the responses.
struct Schema {
  std::string_view type, text;
  std::vector<Reference> references;
  bool has_rules = false;  // such as the encryption of fields
};

struct Registration {
  Id id;
  std::optional<std::int32_t> version;  // the response to a registration has none
};

// A registry's text as a message may have it: short, and in printable ASCII.
std::string excerpt(std::string_view text);

// Each call stands for one or two requests, and throws Interruption unless their responses are there and usable.
class Dialogue {
 public:
  explicit Dialogue(std::span<const Response> responses) : rest_(responses) {}

  // Shows that the URL is that of a registry, and that it does not refuse the user.
  void try_credentials(Side side);
  // Nothing: the registry lacks the id.
  std::optional<Schema> schema(Side side, Id id);
  // Ascending, with those that are soft-deleted.
  std::vector<SubjectVersion> subjects(Side side, Id id);

  // At the source. Ascending, and empty if it lacks the subject.
  std::vector<std::int32_t> versions(const std::string& subject);
  // At the source, also if it is soft-deleted.
  Schema schema(const SubjectVersion& version);

  // At the destination.
  std::optional<Registration> look_up(const std::string& subject, const Schema& schema, bool includes_deleted);
  Id add(const std::string& subject, const Schema& schema);

 private:
  struct Call {
    Side side;
    std::vector<std::string> path;
    bool includes_deleted = false;
    const Schema* schema = nullptr;  // to POST
  };

  // False: the user may not read the list of schema types, so the URL may still be that of a registry.
  bool probe(Side side);
  const Response& response_to(const Call& call);
  // Nothing: the status is 404.
  template <typename Parse>
  auto find(const Call& call, Parse parse) -> std::optional<decltype(parse(boost::json::value()))>;
  [[noreturn]] static void fail(const Call& call, const Response& response);

  std::span<const Response> rest_;
};

}  // namespace proxy::schemas
