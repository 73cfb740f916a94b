// The decoder of PostgreSQL takes any bytes, and returns no reply without a request.
#include "tests/extras/fuzz/decoder.hpp"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    return lockstep::fuzz::try_decoder(lockstep::real::postgres_wire, data, size, true);
}
