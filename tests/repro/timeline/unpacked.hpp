#pragma once

#include "core/base/base64.hpp"
#include "tests/support/catch.hpp"

#include <nlohmann/json.hpp>

#include <string>
#include <zlib.h>

/// Reads the data that a timeline page contains.
namespace lockstep::test::timeline {

using nlohmann::json;

constexpr std::size_t megabyte = 1'000'000;

inline std::string data_text(const std::string& page) {
    const std::string before = "<script type=\"text/plain\" id=\"run\">";
    const auto begin = page.find(before) + before.size();
    return page.substr(begin, page.find("</script>", begin) - begin);
}

inline json data_of(const std::string& page) {
    const std::string packed = from_base64(data_text(page)).value_or("");
    std::string text(50 * megabyte, '\0');
    uLongf size = text.size();
    REQUIRE(::uncompress(reinterpret_cast<Bytef*>(text.data()), &size,
                         reinterpret_cast<const Bytef*>(packed.data()), packed.size()) == Z_OK);
    text.resize(size);
    return json::parse(text);
}

}  // namespace lockstep::test::timeline
