#pragma once
#include <array>

#include "codec/messages.hpp"

namespace codec {

// A listener with `identify` answers it, and one with `switch` reads the user's name from it.
inline constexpr std::array login_apis = {
    Api{"SaslAuthenticate", {0, 2}, nullptr, nullptr, no_version, 2},
};

inline constexpr ApiTable identify_apis{apis, login_apis};

}  // namespace codec
