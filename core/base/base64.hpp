#pragma once

#include <boost/beast/core/detail/base64.hpp>

#include <optional>
#include <string>
#include <string_view>

/// RFC 4648. A library that includes this header needs HEADERS_OF Boost::headers.
namespace lockstep {

inline std::string to_base64(std::string_view bytes) {
    std::string text(boost::beast::detail::base64::encoded_size(bytes.size()), '\0');
    boost::beast::detail::base64::encode(text.data(), bytes.data(), bytes.size());
    return text;
}

/// Returns std::nullopt if the text has a character that is not Base64. The padding may be missing.
inline std::optional<std::string> from_base64(std::string_view text) {
    std::string bytes(text.size(), '\0');
    const auto [size, used] =
        boost::beast::detail::base64::decode(bytes.data(), text.data(), text.size());
    if (text.find_first_not_of('=', used) != std::string_view::npos) return std::nullopt;
    bytes.resize(size);
    return bytes;
}

}  // namespace lockstep
