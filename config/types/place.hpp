#pragma once
#include <string>

namespace config {

// Where something stands in a file. Lines and columns count from 1, columns in bytes; line 0 is the file as a whole.
struct Place {
  std::string file;
  int line = 0;
  int column = 0;

  bool operator==(const Place&) const = default;
};

// A text that others judge, and where it stands.
struct Word {
  std::string text;
  std::string written;  // as messages show it: a variable by its name
  Place place;
};

}  // namespace config
