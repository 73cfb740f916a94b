#include "extras/real/engine/drivers/own_bug.hpp"

#include "core/base/assert.hpp"
#include "extras/real/engine/engine.hpp"
#include "extras/real/sandbox/world.hpp"
#include "harness/explore/worker.hpp"

#include <csignal>
#include <new>
#include <system_error>

namespace lockstep::real {
namespace {

constexpr const char* admission = "this is a bug of Lockstep, and not of the tested programs: ";

}  // namespace

std::string own_bug(const std::string& what) {
    return is_own_bug(what) ? what : admission + what + "\nPlease report it, with your command.";
}

bool is_own_bug(const std::string& error) {
    return error.contains(admission);
}

void throw_if_own_bug(const std::string& error) {
    if (is_own_bug(error)) throw AssertionFailed(error);
}

std::string caught_error() {
    try {
        throw;
    } catch (const Refusal& refusal) {
        return refusal.what();
    } catch (const sandbox::Failure& failure) {
        return failure.what();
    } catch (const std::system_error& error) {
        return error.what();
    } catch (const std::bad_alloc&) {
        return "there is not enough memory; run fewer tests at once";
    } catch (const std::exception& error) {
        return own_bug(error.what());
    } catch (...) {
        return own_bug("an exception of an unknown type");
    }
}

std::string signal_error(const std::string& process, int signal) {
    const std::string text = process + " ended with " + harness::signal_text(signal);
    for (const int crash : {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP})
        if (signal == crash) return own_bug(text);
    return text + ". Another program has sent that, or a limit such as the memory was reached";
}

}  // namespace lockstep::real
