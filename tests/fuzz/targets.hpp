#pragma once
#include <cstddef>
#include <span>

// What the fuzz targets do with one input. Each aborts when what it holds of the codec is not so; the inputs in
// corpus/NAME are replayed by a plain test as well.
namespace fuzz {

using Input = std::span<const std::byte>;

void walker(Input input);
void endpoints(Input input);
void api_versions(Input input);
void record_reader(Input input);
void requests(Input input);
void rebuild(Input input);
void responses(Input input);
void proxy_header(Input input);
void server_names(Input input);
void configuration(Input input);
void state_records(Input input);
void switch_journal(Input input);
void token_response(Input input);
void key_store(Input input);
void greeting(Input input);
void jaas(Input input);
void client_file(Input input);
void conversion(Input input);

}  // namespace fuzz
