#include "proxy/jobs/mirror/cutover/record_file.hpp"

#include <fcntl.h>
#include <openssl/evp.h>
#include <unistd.h>

#include <boost/json/serialize.hpp>
#include <filesystem>
#include <fstream>

#include "codec/cursor.hpp"
#include "codec/varint.hpp"
#include "proxy/jobs/copy/model/errors.hpp"

namespace proxy::cutover {
namespace {

namespace fs = std::filesystem;

boost::json::value read_base64(codec::Cursor& in) {
  const auto size = read_varint(in);
  if (size < 0) return nullptr;
  const auto bytes = in.take(static_cast<std::size_t>(size));
  std::string text((bytes.size() + 2) / 3 * 4, '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()), reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  return boost::json::string(text);
}

bool has_same_content(const std::string& a, const std::string& b) {
  using Iterator = std::istreambuf_iterator<char>;
  std::ifstream left(a, std::ios::binary), right(b, std::ios::binary);
  return left && right && std::equal(Iterator(left), Iterator(), Iterator(right), Iterator());
}

}  // namespace

RecordFile::RecordFile(std::string path) : path_(std::move(path)), temporary_(path_ + ".partial-XXXXXX") {
  if (fs::exists(path_) && !fs::is_regular_file(path_))
    throw FatalError("--save-diverged: " + path_ + " is not a regular file");
  const int descriptor = mkstemp(temporary_.data());
  if (descriptor >= 0) file_ = fdopen(descriptor, "w");
  require(file_ != nullptr);
}

RecordFile::~RecordFile() {
  std::fclose(file_);
  unlink(temporary_.c_str());
}

void RecordFile::require(bool has_succeeded) const {
  if (!has_succeeded)
    throw FatalError("--save-diverged: cannot write " + path_ + ": " + std::generic_category().message(errno));
}

void RecordFile::append(const kafka::TopicPartition& partition, const codec::RecordHead& head,
                        codec::RecordReader& reader) {
  std::vector<std::byte> content;
  for (auto piece = reader.read_content(); !piece.empty(); piece = reader.read_content())
    content.insert(content.end(), piece.begin(), piece.end());
  codec::Cursor in(content);
  boost::json::object json{{"topic", partition.topic},
                           {"partition", partition.partition},
                           {"offset", head.offset},
                           {"timestamp", head.timestamp}};
  json["key_base64"] = read_base64(in);
  json["value_base64"] = read_base64(in);
  auto& headers = json["headers"].emplace_array();
  for (auto left = read_varint(in); left > 0 && in.good(); --left) {
    auto& header = headers.emplace_back(nullptr).emplace_object();
    header["key_base64"] = read_base64(in);
    header["value_base64"] = read_base64(in);
  }
  if (!in.good())
    throw FatalError("the record at offset " + std::to_string(head.offset) + " of " + to_string(partition) +
                     " is malformed");
  const auto line = boost::json::serialize(json) + "\n";
  require(std::fwrite(line.data(), 1, line.size(), file_) == line.size());
}

std::string RecordFile::finish() {
  require(std::fflush(file_) == 0 && fsync(fileno(file_)) == 0);
  auto name = path_;
  const auto is_taken = [&] { return fs::exists(name) && !fs::is_empty(name) && !has_same_content(temporary_, name); };
  for (int suffix = 1; is_taken(); ++suffix) name = path_ + "." + std::to_string(suffix);
  require(std::rename(temporary_.c_str(), name.c_str()) == 0);
  const int folder = open(fs::absolute(name).parent_path().c_str(), O_RDONLY | O_DIRECTORY);
  require(folder >= 0 && fsync(folder) == 0 && close(folder) == 0);
  return name;
}

}  // namespace proxy::cutover
