#pragma once

#include "extras/real/wire/wire.hpp"

#include <optional>
#include <string>
#include <string_view>

/// The calls of etcd's JSON gateway, whose keys and values are in base64.
namespace lockstep::real {

bool is_etcd_path(std::string_view path);
/// Returns the words of a POST to this path, or std::nullopt if it is no known call of etcd. Their
/// names are the keys.
std::optional<Wire::Words> etcd_request(std::string_view path, std::string_view body);
/// Returns the reply to such a call, or std::nullopt if the body is not from etcd.
std::optional<std::string> etcd_reply(std::string_view path, std::string_view body);

}  // namespace lockstep::real
