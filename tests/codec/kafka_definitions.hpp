#pragma once
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstddef>
#include <fstream>
#include <map>
#include <sstream>
#include <stdexcept>
#include <string>

namespace support {

// The messages of tests/vectors/kafka_messages.tsv by name. A row becomes an object with "name", "type", "versions" and
// its attributes, all as strings, and with the rows nested in it as "fields".
inline std::map<std::string, boost::json::object> kafka_definitions() {
  const std::string path = TEST_VECTORS "/kafka_messages.tsv";
  std::ifstream file(path);
  if (!file) throw std::runtime_error("cannot read " + path);

  std::map<std::string, boost::json::object> messages;
  std::string message;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with('#')) continue;
    const auto depth = line.find_first_not_of('.');
    std::istringstream cells(line.substr(depth));
    std::string name;
    std::string type;
    std::string versions;
    if (!(cells >> name >> type >> versions)) throw std::runtime_error("incomplete row: " + line);
    boost::json::object row{{"name", name}, {"type", type}, {"versions", versions}, {"fields", boost::json::array()}};
    for (std::string attribute; cells >> attribute;) {
      const auto equals = attribute.find('=');
      row[attribute.substr(0, equals)] = attribute.substr(equals + 1);
    }
    if (depth == 0) {
      message = name;
      messages[message] = row;
      continue;
    }
    auto* siblings = &messages.at(message).at("fields").as_array();
    for (std::size_t level = 1; level < depth; ++level)
      siblings = &siblings->at(siblings->size() - 1).at("fields").as_array();
    siblings->emplace_back(row);
  }
  return messages;
}

}  // namespace support
