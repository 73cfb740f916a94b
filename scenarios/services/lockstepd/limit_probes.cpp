#include "scenarios/services/lockstepd/limit_probes.hpp"

#include "core/base/format.hpp"
#include "scenarios/services/lockstepd/sides/client_words.hpp"
#include "scenarios/services/lockstepd/version.hpp"

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

namespace lockstep::services::lockstepd {
namespace {

/// A bisection that begins with such a step ends beyond every limit.
constexpr std::uint64_t step_of_texts = std::uint64_t{1} << 13;
constexpr std::uint64_t step_of_numbers = std::uint64_t{1} << 40;

class LimitProber {
public:
    LimitProber(Version client, Version::Settings settings, LimitFindings& found)
        : client_(client), settings_(settings), found_(found) {}

    void probe(holder::Call::Verb verb) {
        using Asked = holder::Call;
        call_ = {.verb = verb, .session = "1", .lock = "a", .lease = seconds(10), .key = "k"};
        const auto vary = [this](auto field, std::uint64_t step, auto value_of) {
            sweep(step, [&](std::uint64_t size) {
                Asked call = call_;
                call.*field = value_of(size);
                return client_.write(call, "c");
            });
        };
        const auto text = [](std::uint64_t size) { return std::string(size, '1'); };
        const auto span = [](std::uint64_t ms) {
            return milliseconds(static_cast<std::int64_t>(ms));
        };
        for (const auto field : {&Asked::session, &Asked::lock, &Asked::key, &Asked::value})
            vary(field, step_of_texts, text);
        for (const auto field : {&Asked::lease, &Asked::wait, &Asked::at_least})
            vary(field, step_of_numbers, span);
        vary(&Asked::token, std::uint64_t{1} << 52,
             [](std::uint64_t token) { return FencingToken(token); });
        sweep(step_of_texts, [&](std::uint64_t size) { return client_.write(call_, text(size)); });

        const Text plain = client_.write(call_, "c");
        sweep(step_of_texts, [&](std::uint64_t size) {
            return Text{plain.method, plain.target, plain.body + std::string(size, ' '), plain.key};
        });
        compare({plain.method, "/no-such-route" + plain.target, plain.body, plain.key});
        compare({"PATCH", plain.target, plain.body, plain.key});
        for (const node::Role role : {node::Role::Stranger, node::Role::Monitor})
            compare({plain.method, plain.target, plain.body, plain.key, role});
    }

    /// Calls that only other clients than core/holder make.
    void probe_plain_http() {
        call_ = {.verb = holder::Call::Verb::Acquire};
        for (const char* members : {R"("leaseDurationMs")", R"("leaseDurationMs":10000,"waitMs")"})
            sweep(step_of_numbers, [&](std::uint64_t ms) {
                return Text{"POST", "/locks/a/acquire",
                            fmt::format(R"({{"clientId":"c",{}:{}}})", members, ms)};
            });
        sweep(step_of_numbers, [](std::uint64_t count) {
            return Text{"GET", fmt::format("/locks?limit={}", count)};
        });
        for (const char* name : {"prefix", "after"})
            sweep(step_of_texts, [&](std::uint64_t size) {
                return Text{"GET", fmt::format("/locks?{}={}", name, std::string(size, 'a'))};
            });
    }

private:
    /// Bisects for the base's largest and smallest size, and so tries both sides of each.
    void sweep(std::uint64_t first_step, const std::function<Text(std::uint64_t)>& with) {
        const Text one = with(1);
        const Text two = with(2);
        if (one.target == two.target && one.body == two.body && one.key == two.key) return;
        std::uint64_t size = 0;
        for (std::uint64_t step = first_step; step > 0; step /= 2)
            if (compare(with(size + step))) size += step;
        if (compare(with(0)) || compare(one)) return;
        for (std::uint64_t step = first_step; step > 0; step /= 2)
            if (step < size && compare(with(size - step))) size -= step;
    }

    /// Returns true if the base accepts the request.
    bool compare(const Text& request) {
        const Facts before = Version{true}.read_request(request, 1, settings_);
        if (before.empty()) return false;  // the base lacks this part, as the verdict says
        const Facts after = Version{false}.read_request(request, 1, settings_);
        const bool was_accepted = !before.contains("refusal");
        std::string& finding = was_accepted ? found_.shrunk : found_.misread;
        if (!after.contains("refusal") || !finding.empty()) return was_accepted;
        const std::string call =
            fmt::format("{} {:.60} {:.80}", request.method, request.target, request.body);
        if (was_accepted) {
            finding = fmt::format("{} gets {}", call, after.at("refusal"));
        } else if (kind_of(before) != kind_of(after)) {
            finding = fmt::format(
                "{} client reads its refusal of {} as {}, but an old server's as {}: {} {} in "
                "place of {} {}",
                client_.is_old ? "an old" : "a new", call, kind_of(after), kind_of(before),
                after.at("status"), after.at("refusal"), before.at("status"), before.at("refusal"));
        }
        return was_accepted;
    }

    std::string kind_of(const Facts& refusal) const {
        return sides::enumerator_name(
            client_.read(call_, std::stoi(refusal.at("status")), refusal.at("body")).kind);
    }

    const Version client_;
    const Version::Settings settings_;
    LimitFindings& found_;
    holder::Call call_;
};

}  // namespace

const LimitFindings& probe_limits() {
    static const LimitFindings findings = [] {
        LimitFindings found;
        for (const Version client : {Version{true}, Version{false}})
            for (const auto settings : {Version::Settings::Default, Version::Settings::Widest}) {
                if (!client.has_client()) continue;
                LimitProber prober(client, settings, found);
                for (const holder::Call::Verb verb : sides::call_verbs) prober.probe(verb);
                prober.probe_plain_http();
            }
        return found;
    }();
    return findings;
}

}  // namespace lockstep::services::lockstepd
