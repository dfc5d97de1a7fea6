#pragma once
#include "proxy/kafka/clusters/broker_connection.hpp"

namespace proxy {

// For an address that has closed the connection at codec::listener_query. Some brokers do that for any version that
// they do not know, but a listener does it only while it stops or fails. So the query is repeated on further
// connections, and the address counts as a broker only if each of them serves Metadata and is then closed, while
// `witness` keeps working. Returns the listener's source, or nothing for a broker.
asio::awaitable<Result<std::optional<std::string>>> repeat_listener_query(BrokerConnection& witness,
                                                                          config::HostPort address,
                                                                          ClientOptions options);

}  // namespace proxy
