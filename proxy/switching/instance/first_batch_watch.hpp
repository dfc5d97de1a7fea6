#pragma once
#include "proxy/clusters/client/client.hpp"
#include "proxy/filters/switch/client_view.hpp"

namespace proxy::switching {

// Tells the view's FirstBatches which producers the leaders know, and ends it when all clients have had to refresh
// their metadata. `term_began_at`: in milliseconds since 1970.
Async<> watch_first_batches(kafka::Client& active, ClientView view, std::int64_t term_began_at);

}  // namespace proxy::switching
