#pragma once

#include "extras/real/engine/servers/kinds.hpp"

#include <optional>
#include <span>
#include <string>
#include <vector>

/// The server `mysql` is MariaDB. It has the database `test`, and accepts any user and password.
namespace lockstep::real {

/// Debian has the server in a folder that only the PATH of root contains.
std::optional<std::string> debians_mariadb();
std::vector<ServerStep> mysql_steps(const ServerPlace& place);
std::vector<std::string> mysql_variables(std::span<const Node> nodes);
/// Returns product and version from the server's greeting, such as "MariaDB 10.11.6".
std::string mysql_product(const std::string& greeting);
/// If the error quotes a refusal that comes from managing users, returns a further line for it.
std::string mysql_advice(const std::string& error);

}  // namespace lockstep::real
