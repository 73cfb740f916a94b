#include "scenarios/services/lockstepd/version.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "scenarios/services/lockstepd/sides/client_words.hpp"

#include <algorithm>
#include <vector>

namespace lockstep::services::lockstepd {
namespace {

using FindPart = base_calls::Part (*)();

/// Returns "" if the base lacks this part.
std::string ask_part(FindPart part, const base_calls::Words& arguments) {
    return part == nullptr ? "" : part()({arguments.bytes});
}

Facts facts_in(base_calls::Reading in) {
    Facts facts;
    while (!in.rest.empty()) {
        const std::string_view name = in.text();
        facts.emplace(name, in.text());
    }
    return facts;
}

std::string ask_client(Version version, const holder::Call& call, std::string_view text,
                       int status) {
    base_calls::Words out;
    sides::put_call(call, out);
    return ask_part(version.is_old ? lockstep_base_client : lockstep_own_client,
                    out.put(text, status));
}

/// A constant could not say as much: a parser may have a lower limit of its own.
Version::Sizes measure_limits(Version version) {
    Version::Sizes limits{};
    for (std::size_t size = 0; size < limits.size(); ++size) {
        Version::Sizes tried{1, 1, 1, 1, 1'000, 1, 0};
        const bool is_time = size == Version::Lease || size == Version::MinimumTime;
        for (std::uint64_t step = std::uint64_t{1} << (is_time ? 40 : 16); step > 0; step /= 2) {
            tried[size] = limits[size] + step;
            const Facts read = version.read_request(acquire_with(tried, 0), 1);
            if (!read.empty() && !read.contains("refusal")) limits[size] = tried[size];
        }
    }
    return limits;
}

}  // namespace

std::string misreading(const Facts& read, const Facts& meant) {
    std::vector<std::string> wrong;
    for (const auto& [name, value] : read)
        if (const auto other = meant.find(name); other != meant.end() && other->second != value)
            wrong.push_back(fmt::format("{}={:.60} in place of {:.60}", name,
                                        value.empty() ? "none" : value,
                                        other->second.empty() ? "none" : other->second));
    return joined(wrong, ", ");
}

bool Version::has_client() const {
    return !is_old || lockstep_base_client != nullptr;
}

Text Version::write(const holder::Call& call, const std::string& client) const {
    const std::string written = ask_client(*this, call, client, 0);
    base_calls::Reading in{written};
    return {std::string(in.text()), std::string(in.text()), std::string(in.text()), call.key};
}

holder::Answer Version::read(const holder::Call& call, int status, std::string_view body) const {
    return sides::take_answer({ask_client(*this, call, body, status)});
}

Facts Version::read_request(const Text& request, std::uint32_t groups, Settings settings) const {
    return facts_in(
        {ask_part(is_old ? lockstep_base_request : lockstep_own_request,
                  base_calls::Words().put(groups, settings == Settings::Widest, request.method,
                                          request.target, request.body, request.key,
                                          sides::enumerator_name(request.role)))});
}

const Version::Sizes& Version::limits() const {
    static const std::array both{measure_limits({false}), measure_limits({true})};
    return both[is_old ? 1 : 0];
}

Facts Version::read_link_frame(const node::Config& receiver, std::string_view frame,
                               bool is_greeting, std::string& rewritten) const {
    const std::string read =
        ask_part(is_old ? lockstep_base_greeting : lockstep_own_greeting,
                 base_calls::Words().put(receiver.cluster, receiver.groups, receiver.self.value,
                                         frame, is_greeting));
    base_calls::Reading in{read};
    rewritten = read.empty() ? "" : in.text();
    return facts_in(in);
}

Facts Version::read_letter(const node::Config& receiver, std::string_view frame) const {
    return facts_in({ask_part(
        is_old ? lockstep_base_letter : lockstep_own_letter,
        base_calls::Words().put(receiver.cluster, receiver.groups, receiver.self.value, frame))});
}

Text acquire_with(const Version::Sizes& sizes, std::uint64_t number) {
    const auto filled = [&](Version::Size size) {
        const std::string text = fmt::format("{}{:x}", std::string(sizes[size], '~'), number);
        return text.substr(text.size() - sizes[size]);
    };
    std::string body =
        fmt::format(R"({{"clientId":"{}","leaseDurationMs":{},"atLeastMs":{}}})",
                    filled(Version::ClientId), sizes[Version::Lease], sizes[Version::MinimumTime]);
    body.resize(std::max<std::size_t>(body.size(), sizes[Version::Body]), ' ');
    return {
        "POST",
        fmt::format("/locks/{}/campaign?value={}", filled(Version::Key), filled(Version::Value)),
        body, filled(Version::IdempotencyKey)};
}

}  // namespace lockstep::services::lockstepd
