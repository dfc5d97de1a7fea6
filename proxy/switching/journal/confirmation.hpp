#pragma once
#include <vector>

#include "proxy/switching/journal/journal.hpp"

namespace proxy::switching {

std::vector<Member> only_replicas(std::vector<Member> members);

// Waits for a second until the replicas have confirmed the state, and otherwise throws RetriableError. One that has
// been silent for its lease forwards nothing, and reads the state before it forwards again.
Async<> await_replicas(Journal& journal, const State& state);

}  // namespace proxy::switching
