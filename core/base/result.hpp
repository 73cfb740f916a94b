#pragma once

#include <expected>
#include <string>
#include <utility>

namespace lockstep {

/// Explains why input from outside was refused. `line` and `column` count from 1. Zero means
/// unknown.
struct Error {
    std::string message;
    std::string file;
    int line = 0;
    int column = 0;

    /// Lets a function write `return Error{...}`, without std::unexpected.
    template <class T>
    operator std::expected<T, Error>() const {  // NOLINT(google-explicit-constructor)
        return std::unexpected(*this);
    }
};

/// A value, or the error that explains why there is none. Use it only for input from outside, such
/// as files and arguments. A server that refuses a request sends a reply, not an Error.
template <class T>
using Result = std::expected<T, Error>;

}  // namespace lockstep
