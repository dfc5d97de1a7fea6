#include <malloc.h>

#include <cstdlib>
#include <new>
#include <string>

#include "proxy/relay/filters/pipeline.hpp"
#include "proxy/relay/session/undecided.hpp"
#include "tests/proxy/relay/collisions.hpp"
#include "tests/proxy/relay/frames.hpp"
#include "tests/support/catch.hpp"

// What a peer sends costs work and memory in proportion to its size, in whatever pieces it comes. Work is counted, not
// timed: branches that the filters take, bytes that are copied and compared, bytes that are allocated.
namespace {

std::uint64_t steps = 0;
std::int64_t allocated = 0;

}  // namespace

extern "C" {
void __sanitizer_cov_trace_pc() {
  ++steps;
}
void* __real_memcpy(void* to, const void* from, std::size_t size);
void* __real_memmove(void* to, const void* from, std::size_t size);
int __real_memcmp(const void* a, const void* b, std::size_t size);
void* __wrap_memcpy(void* to, const void* from, std::size_t size) {
  steps += size;
  return __real_memcpy(to, from, size);
}
void* __wrap_memmove(void* to, const void* from, std::size_t size) {
  steps += size;
  return __real_memmove(to, from, size);
}
int __wrap_memcmp(const void* a, const void* b, std::size_t size) {
  steps += size;
  return __real_memcmp(a, b, size);
}
}

void* operator new(std::size_t size) {
  void* memory = std::malloc(size);
  if (memory == nullptr) throw std::bad_alloc();
  allocated += static_cast<std::int64_t>(malloc_usable_size(memory));
  return memory;
}
void* operator new(std::size_t size, const std::nothrow_t&) noexcept {
  return operator new(size);
}
void operator delete(void* memory) noexcept {
  allocated -= static_cast<std::int64_t>(malloc_usable_size(memory));
  std::free(memory);
}
void operator delete(void* memory, std::size_t) noexcept {
  operator delete(memory);
}

namespace proxy {
namespace {

using support::Bytes;
using Status = RequestStream::Status;

constexpr std::int16_t produce_key = 0, metadata_key = 3, share_fetch_key = 78;
constexpr std::int16_t by_name = 9, by_id = 13;  // versions of Produce
constexpr std::int16_t unknown_topic = 3, invalid_record = 87;
constexpr std::size_t one_read = 128 << 10;
constexpr mapping::SourceIndex salted{1};

struct NoSink final : Sink {
  void add(std::span<const std::byte>) override {}
  void add_copy(std::span<const std::byte>) override {}
};

// A session of a source whose producers need salts, with what it counts while bytes come.
class Connection {
 public:
  explicit Connection(std::size_t in_flight_max = 1 << 20) : in_flight(in_flight_max) {}

  Status send(const Bytes& bytes, std::size_t piece = one_read) { return feed(requests, from_client_, bytes, piece); }
  // What came with the last one and had to wait for an answer.
  Status go_on() { return take(requests, from_client_, from_client_.bytes()); }
  Status receive(const Bytes& bytes, std::size_t piece = one_read) {
    return feed(responses, from_broker_, bytes, piece);
  }

  Shared shared;
  Collisions collisions{shared.context, salted};
  InFlight in_flight;
  std::uint64_t steps_taken = 0;

 private:
  template <typename Filter>
  Status take(Filter& filter, Undecided& undecided, std::span<std::byte> window) {
    const auto before = steps;
    const auto turn = filter.take(window, sink_);
    undecided.keep(window, turn.consumed);
    steps_taken += steps - before;
    return turn.status;
  }

  template <typename Filter>
  Status feed(Filter& filter, Undecided& undecided, std::span<const std::byte> bytes, std::size_t piece) {
    auto status = Status::more;
    while (!bytes.empty() && status == Status::more) {
      const auto came = bytes.first(std::min(piece, bytes.size()));
      bytes = bytes.subspan(came.size());
      std::ranges::copy(came, buffer_.begin() + static_cast<std::ptrdiff_t>(undecided.size()));
      const auto before = steps;
      const auto window = undecided.join(buffer_, came.size());
      steps_taken += steps - before;
      status = take(filter, undecided, window);
    }
    return status;
  }

  Bytes buffer_ = Bytes(2 * one_read);
  NoSink sink_;
  TrafficObserver observer_;
  mapping::PidMapper mapper_{mapping::shared};
  codec::Endpoint endpoint_{"proxy.example", 19092};
  codec::Advertise advertise_ = [this](std::int32_t) { return endpoint_; };
  Undecided from_client_, from_broker_;
  Pipeline pipeline_{{mapper_, advertise_, in_flight, observer_, 100 << 20, &collisions}};

 public:
  RequestStream& requests = pipeline_.requests;
  ResponseStream& responses = pipeline_.responses;
};

// `work` returns its steps for a size. Sixteen times the size may take twice as much as sixteen times the steps: n log
// n does, and what is quadratic takes sixteen times as much.
template <typename Work>
void check_proportional(std::size_t size, Work work) {
  const std::uint64_t small = work(size), large = work(16 * size);
  INFO(small << " steps for " << size << ", " << large << " for " << 16 * size);
  CHECK(small > size);
  CHECK(large < 2 * 16 * small);
}

// A batch for each of so many partitions.
Bytes produce(const std::string& topic, std::size_t partitions, std::int16_t acks = -1) {
  auto out = support::request_head(produce_key, by_name, true);
  out.null_string().integer(acks).integer(std::int32_t{30000}).array(1).string(topic).array(partitions);
  const auto records = support::batch({.pid = 5});
  for (std::size_t i = 0; i < partitions; ++i) out.integer(static_cast<std::int32_t>(i)).bytes(records).no_tags();
  return out.no_tags().no_tags().frame();
}

codec::Writer response_head() {
  codec::Writer out(true);
  return out.integer(support::correlation).no_tags();
}

Bytes produce_response(const std::string& topic, std::size_t partitions, std::int16_t error) {
  auto out = response_head();
  out.array(1).string(topic).array(partitions);
  for (auto i = partitions; i-- > 0;) {  // in an order of its own
    out.integer(static_cast<std::int32_t>(i)).integer(error);
    out.integer(std::int64_t{-1}).integer(std::int64_t{-1}).integer(std::int64_t{-1});
    out.array(0).null_string().no_tags();
  }
  return out.no_tags().integer(std::int32_t{0}).no_tags().frame();
}

}  // namespace

TEST_CASE("deferred partitions and their answers take steps in proportion") {
  const auto error = GENERATE(unknown_topic, invalid_record);
  check_proportional(500, [&](std::size_t partitions) {
    Connection connection;
    REQUIRE(connection.send(produce("orders", partitions)) == Status::more);
    REQUIRE(connection.receive(produce_response("orders", partitions, error)) == Status::more);
    REQUIRE(connection.in_flight.empty());
    return connection.steps_taken;
  });
}

TEST_CASE("batches of one partition that come again and again take steps in proportion") {
  check_proportional(100, [&](std::size_t batches) {
    Connection connection;
    connection.collisions.learn("orders", orders());
    for (const bool has_salt : {false, false, true}) {
      if (has_salt) connection.shared.settle({salted, orders(), 3, {5}});
      for (std::size_t i = 0; i < batches; ++i) {
        const auto records = support::batch({.pid = 5, .sequence = static_cast<std::int32_t>(i)});
        REQUIRE(connection.send(support::produce(by_name, records)) == Status::more);
        CHECK(connection.in_flight.back().deferred.empty() == has_salt);
        REQUIRE(connection.receive(produce_response("orders", 4, has_salt ? 0 : invalid_record)) == Status::more);
      }
    }
    return connection.steps_taken;
  });
}

TEST_CASE("a request that comes byte by byte is not looked at from its beginning each time") {
  const auto acks = GENERATE(std::int16_t{-1}, std::int16_t{0});
  check_proportional(2000, [&](std::size_t name_size) {
    Connection connection;
    REQUIRE(connection.send(produce(std::string(name_size, 'x'), 1, acks), 1) == Status::more);
    CHECK(connection.requests.is_at_frame_boundary());
    return connection.steps_taken;
  });
  check_proportional(100, [&](std::size_t partitions) {
    Connection connection;
    // With acks=0 it then waits for its salts.
    REQUIRE(connection.send(produce("orders", partitions, acks), 1) == (acks == 0 ? Status::busy : Status::more));
    return connection.steps_taken;
  });
}

TEST_CASE("a response that comes byte by byte is not looked at from its beginning each time") {
  check_proportional(200, [&](std::size_t partitions) {
    Connection connection;
    connection.send(produce("orders", partitions));
    connection.steps_taken = 0;
    REQUIRE(connection.receive(produce_response("orders", partitions, invalid_record), 1) == Status::more);
    REQUIRE(connection.in_flight.empty());
    return connection.steps_taken;
  });
  // The addresses behind a long ShareFetch, which are blanked together.
  check_proportional(150, [&](std::size_t nodes) {
    Connection connection;
    connection.in_flight.push({.correlation_id = support::correlation, .api_key = share_fetch_key, .version = 1});
    auto out = response_head();
    out.integer(std::int32_t{0}).integer(std::int16_t{0}).null_string().integer(std::int32_t{0});
    out.array(1).raw(Bytes(16)).array(1).integer(std::int32_t{0}).integer(std::int16_t{0}).null_string();
    out.integer(std::int16_t{0}).null_string().integer(std::int32_t{0}).integer(std::int32_t{0}).no_tags();
    out.bytes(Bytes(70'000)).array(0).no_tags().no_tags();
    out.array(nodes);
    for (std::size_t i = 0; i < nodes; ++i)
      out.integer(static_cast<std::int32_t>(i)).string("broker").integer(std::int32_t{9092}).null_string().no_tags();
    const auto frame = out.no_tags().frame();
    const auto behind_records = frame.begin() + 70'000;
    REQUIRE(connection.receive({frame.begin(), behind_records}) == Status::more);
    connection.steps_taken = 0;
    REQUIRE(connection.receive({behind_records, frame.end()}, 1) == Status::more);
    REQUIRE(connection.responses.is_at_frame_boundary());
    return connection.steps_taken;
  });
}

TEST_CASE("requests that wait for their turn are not moved for each that goes") {
  check_proportional(100, [&](std::size_t requests) {
    Connection connection(1);
    Bytes bytes;
    for (std::size_t i = 0; i < requests; ++i) {
      const auto frame = support::request_head(metadata_key, 1, false).frame();
      bytes.insert(bytes.end(), frame.begin(), frame.end());
    }
    auto status = connection.send(bytes);
    for (; status == Status::full; status = connection.go_on()) connection.in_flight.pop();
    CHECK(status == Status::more);
    return connection.steps_taken;
  });
}

TEST_CASE("topics without partitions take steps in proportion") {
  check_proportional(500, [&](std::size_t topics) {
    Connection connection;
    auto out = support::request_head(produce_key, by_name, true);
    out.null_string().integer(std::int16_t{-1}).integer(std::int32_t{30000}).array(topics);
    for (std::size_t i = 0; i < topics; ++i) out.string("a").array(0).no_tags();
    REQUIRE(connection.send(out.no_tags().frame()) == Status::more);
    return connection.steps_taken;
  });
}

TEST_CASE("of more topics than are remembered each new one does not have all looked at") {
  TopicIds topics;
  const auto learn = [&](std::size_t from, std::size_t to) {
    for (auto i = from; i < to; ++i) topics.learn(std::to_string(i), mapping::topic(1), {});
  };
  learn(0, TopicIds::size_max);
  const auto before = steps;
  learn(TopicIds::size_max, TopicIds::size_max + 1000);
  CHECK(steps - before < 100 * TopicIds::size_max);
}

TEST_CASE("a long name costs once, not for each of its batches") {
  const auto steps_for = [](std::size_t name_size) {
    Connection connection;
    connection.send(produce(std::string(name_size, 'x'), 1000));
    return connection.steps_taken;
  };
  constexpr std::size_t longest = 32'767;
  CHECK(steps_for(longest) < steps_for(BatchPlace::name_size_max) + 10 * longest);
}

TEST_CASE("what a request makes the proxy remember is in proportion to its size, whatever its names") {
  const std::string name(32'767, 'x');
  const auto remembered = [](const Bytes& request) {
    Connection connection;
    const auto before = allocated;
    REQUIRE(connection.send(request) == Status::more);
    REQUIRE(connection.in_flight.size() == 1);
    return static_cast<std::size_t>(allocated - before);
  };
  const auto partitions = produce(name, 10'000);
  CHECK(remembered(partitions) < 4 * partitions.size());

  Bytes records;
  for (int i = 0; i < 10'000; ++i) {
    const auto batch = support::batch({.pid = 5});
    records.insert(records.end(), batch.begin(), batch.end());
  }
  auto out = support::request_head(produce_key, by_name, true);
  out.null_string().integer(std::int16_t{-1}).integer(std::int32_t{30000}).array(1).string(name).array(1);
  const auto repeated = out.integer(std::int32_t{0}).bytes(records).no_tags().no_tags().no_tags().frame();
  CHECK(remembered(repeated) < 4 * repeated.size());
}

}  // namespace proxy
