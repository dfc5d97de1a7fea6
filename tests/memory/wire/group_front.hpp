#pragma once
#include "tests/memory/handler.hpp"
#include "tests/memory/wire/messages.hpp"

namespace memory::wire {

// Writes the body of the response to a request of group_messages.hpp. JoinGroup and SyncGroup wait for the other
// members.
proxy::Async<> respond_to_member(const Handler& handler, const Message& request, codec::Writer& out);

}  // namespace memory::wire
