#pragma once

#include "core/etcd/messages.hpp"

#include <string>
#include <string_view>
#include <vector>

/// The wire format: etcd's JSON gateway, as in versions 3.4 and 3.5.
namespace lockstep::etcd {

/// A POST.
struct RequestText {
    std::string target;
    std::string body;
    std::vector<std::string> headers;
};

/// `login` is Response::login, or empty.
RequestText text_of(const Request& request, const std::string& login);

/// Accepts any status and body. For a watch, the body is one line of the stream. No reason has the
/// request's password.
Response read_response(const Request& request, int status, std::string_view body);

/// True for UTF-8 without ASCII's control characters.
bool is_plain_text(const std::string& text);

}  // namespace lockstep::etcd
