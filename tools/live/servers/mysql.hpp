#pragma once

#include "tools/live/servers/kinds.hpp"

#include <optional>
#include <span>
#include <string>
#include <vector>

/// MariaDB or MySQL, with the database `test`. The user `root` needs no password.
namespace lockstep::live {

/// Looks for MariaDB outside PATH, and then for MySQL.
std::optional<std::string> other_mysql_program();
std::vector<ServerStep> mysql_steps(const ServerPlace& place);
std::vector<std::string> mysql_variables(std::span<const Node> nodes);
/// Returns product and version from the server's greeting, such as "MariaDB 10.11.6".
std::string mysql_product(const std::string& greeting);

}  // namespace lockstep::live
