#pragma once

#include "core/holder/calls.hpp"

#include <string>
#include <string_view>

/// The mapping between the calls of this folder and the text of docs/server/http.md.
namespace lockstep::holder {

struct CallText {
    const char* method = "POST";
    std::string target{};  ///< path and query, percent-encoded
    std::string body{};
};

struct Reading {
    Answer answer;
    std::string reason{};  ///< for people; empty after a success
};

/// The driver adds Call::key as the header Idempotency-Key.
CallText text_of(const Call& call, const std::string& client_id);

/// True if a refusal of lockstepd can have this JSON member. Each refusal has `error`.
bool can_be_in_refusal(std::string_view member);

/// Accepts any status and body.
Reading read_answer(const Call& call, int status, std::string_view body);

}  // namespace lockstep::holder
