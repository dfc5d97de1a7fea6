#include "tests/fuzz/replay.hpp"

TEST_CASE("the corpus of the requests' fuzz target is judged alike whole and in pieces") {
  fuzz::replay("requests", fuzz::requests);
}

TEST_CASE("the corpus of the responses' fuzz target is rewritten alike whole and in pieces") {
  fuzz::replay("responses", fuzz::responses);
}

TEST_CASE("the corpus of the fuzz target of PROXY headers is read alike whole and in pieces") {
  fuzz::replay("proxy_header", fuzz::proxy_header);
}

TEST_CASE("the corpus of the fuzz target of server names leads only to the sources that have them") {
  fuzz::replay("server_names", fuzz::server_names);
}

TEST_CASE("the corpus of the configuration's fuzz target has problems that stand in it") {
  fuzz::replay("configuration", fuzz::configuration);
}

TEST_CASE("the corpus of the fuzz target of the state topic's records is written as it was read") {
  fuzz::replay("state_records", fuzz::state_records);
}

TEST_CASE("the corpus of the client_file fuzz target passes its checks") {
  fuzz::replay("client_file", fuzz::client_file);
}

TEST_CASE("the corpus of the fuzz target of what comes before a login passes its checks") {
  fuzz::replay("greeting", fuzz::greeting);
}

TEST_CASE("the corpus of the jaas fuzz target passes its checks") {
  fuzz::replay("jaas", fuzz::jaas);
}

TEST_CASE("the corpus of the key_store fuzz target passes its checks") {
  fuzz::replay("key_store", fuzz::key_store);
}

TEST_CASE("the corpus of the token_response fuzz target passes its checks") {
  fuzz::replay("token_response", fuzz::token_response);
}

TEST_CASE("the corpus of the fuzz target of the switch's journal is read and written alike") {
  fuzz::replay("switch_journal", fuzz::switch_journal);
}

TEST_CASE("the corpus of the conversion's fuzz target is converted to files that load, or is refused") {
  fuzz::replay("conversion", fuzz::conversion);
}

TEST_CASE("the corpus of the rebuild fuzz target keeps its records, whole and in pieces") {
  fuzz::replay("rebuild", fuzz::rebuild);
}
