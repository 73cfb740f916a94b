// The JSON log lines of etcd that report a slow disk.
#include "lease/logs/format.hpp"
#include "lease/logs/line_search.hpp"

namespace lockstep::data {
namespace {

/// Returns the text of a member of a flat JSON object, as etcd's logger writes it: "name":"text".
/// Does not handle escapes, because the members that are read have none.
std::optional<std::string_view> member(std::string_view text, std::string_view name) {
    std::size_t from = 0;
    for (;;) {
        const std::size_t at = text.find(name, from);
        if (at == std::string_view::npos) return std::nullopt;
        from = at + name.size();
        std::string_view rest = text.substr(from);
        if (at == 0 || text[at - 1] != '"' || !take(rest, "\":")) continue;
        rest = trimmed(rest);
        if (!take(rest, "\"")) continue;
        const std::size_t end = rest.find('"');
        if (end == std::string_view::npos) return std::nullopt;
        return rest.substr(0, end);
    }
}

bool is_etcd(std::string_view line) {
    return member(line, "level") && member(line, "caller") && member(line, "msg");
}

class Etcd final : public Format {
public:
    explicit Etcd(Measure measure) : measure_(measure) {}

    Line line(std::string_view text, Sink& sink) override {
        const bool slow = mentions_any(text, {"slow fdatasync", "slow fsync"});
        if (!slow && !is_etcd(text)) return Line::Foreign;
        if (const auto ts = member(text, "ts")) {
            std::string_view rest = *ts;
            if (const auto wall = take_wall_time(rest)) sink.stamp({wall, std::nullopt});
        }
        const auto message = member(text, "msg").value_or("");
        if (!slow) {
            if (message.find("took too long") != std::string_view::npos)
                sink.skip("slow requests, which are not disk syncs");
            else
                sink.skip("messages about something else");
            return Line::Ours;
        }
        const auto took = member(text, "took");
        std::string_view rest = took.value_or("");
        const auto length = take_span(rest);
        if (!length || !rest.empty()) {
            sink.unreadable("incomplete lines about slow syncs");
            return Line::Ours;
        }
        sink.ended(measure_, *length);
        std::string_view expected = member(text, "expected-duration").value_or("1s");
        if (const auto least = take_span(expected)) sink.none_below(measure_, *least);
        return Line::Ours;
    }

private:
    Measure measure_;
};

bool is_etcd_line(std::string_view line) {
    return mentions_any(line, {"\"slow fdatasync\"", "\"slow fsync\""}) && is_etcd(line);
}

}  // namespace

const FormatEntry etcd_format{{"etcd", "etcd's JSON lines 'slow fdatasync'", Measure::DiskSync},
                              is_etcd_line,
                              nullptr,
                              [](const ReadOptions&, Measure measure) -> std::unique_ptr<Format> {
                                  return std::make_unique<Etcd>(measure);
                              },
                              "no line says 'slow fdatasync'"};

}  // namespace lockstep::data
