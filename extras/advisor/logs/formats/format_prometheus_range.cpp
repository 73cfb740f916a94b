// The answer of Prometheus to a range query (/api/v1/query_range).
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/advisor/logs/formats/range_outages.hpp"
#include "extras/advisor/logs/series/format.hpp"
#include "extras/advisor/logs/series/table_rows.hpp"
#include "extras/advisor/logs/tables/missing_answers.hpp"
#include "extras/advisor/logs/tables/running_totals.hpp"
#include "extras/advisor/logs/tables/statistic_names.hpp"
#include "extras/advisor/logs/tables/table_names.hpp"
#include "support/input/document.hpp"
#include "support/input/limits.hpp"
#include "support/text/text.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <set>
#include <stdexcept>

namespace lockstep::logs {
namespace {

RangeSeries range_series_of(const nlohmann::json& json) {
    RangeSeries series{
        json.at("metric").value("__name__", ""), json.at("metric").value("job", ""), {}};
    if (json.contains("histograms") || !json.contains("values"))
        throw std::runtime_error("found an instant query or native histograms");
    for (const auto& pair : json.at("values")) {
        const double at = std::clamp(pair.at(0).get<double>(), -1.0, 9e9);
        const auto& value = pair.at(1);
        series.samples.push_back({WallTime{} + milliseconds(std::llround(at * 1e3)),
                                  value.is_string() ? value.get<std::string>() : value.dump()});
    }
    std::ranges::stable_sort(series.samples, {}, &RangeSample::at);
    return series;
}

class PrometheusRange final : public Format {
public:
    PrometheusRange(const ReadOptions& options, Measure measure)
        : options_(options), measure_(measure) {}

    Line line(std::string_view text, Sink& sink) override {
        if (text.starts_with("```") || (text_.empty() && !input::trimmed(text).starts_with('{'))) {
            sink.skip("lines around the answer");
            return Line::Ours;
        }
        for (; lines_ < sink.line(); ++lines_) text_ += '\n';
        text_ += text;
        if (text_.size() > input::limits::document) sink.refuse(answer_too_large);
        return Line::Ours;
    }

    void finish(Sink& sink) override {
        sink.begin_line(1);
        if (const auto checked = input::check_json_nesting(text_); !checked)
            return sink.refuse_at(checked.error().message,
                                  static_cast<std::uint64_t>(checked.error().line));
        try {
            read(nlohmann::json::parse(text_), sink);
        } catch (const nlohmann::json::parse_error& error) {
            const auto before = std::ranges::count(text_.substr(0, error.byte), '\n');
            sink.refuse_at("invalid or incomplete JSON; expected one whole answer in each file",
                           static_cast<std::uint64_t>(before) + 1);
        } catch (const std::exception& error) {
            sink.refuse(fmt::format("{}; expected times and values from /api/v1/query_range",
                                    text::printable(error.what())));
        }
    }

private:
    void read(const nlohmann::json& answer, Sink& sink) {
        if (answer.contains("error"))
            throw std::runtime_error("the query failed: " + answer.value("error", ""));
        for (const auto& warning : answer.value("warnings", std::vector<std::string>{}))
            sink.note("Prometheus warns: " + warning);
        std::vector<RangeSeries> all;
        std::set<std::string> names;
        for (const auto& one :
             (answer.contains("data") ? answer.at("data") : answer).at("result")) {
            RangeSeries series = range_series_of(one);
            if (!options_.column.empty() && !series.name.empty() &&
                series.name != options_.column) {
                sink.skip("samples of other metrics", series.samples.size());
                continue;
            }
            names.insert(text::printable(series.name));
            all.push_back(std::move(series));
        }
        if (all.empty()) return;
        if (names.size() > 1)
            return sink.refuse("found several metrics; choose one with --column: " + joined(names));
        const std::string name = names.begin()->empty() ? options_.column : *names.begin();
        if (!name.empty()) sink.note("the metric " + name + " is read");
        if (table::is_state_metric(name)) return add_range_outages(all, sink);
        if (all.size() > 1)
            sink.note(fmt::format("the {} series count together, as if one process had them all",
                                  all.size()));
        add_lengths(all, *names.begin(), sink);
    }

    /// Returns zero, and refuses the file, unless the values are lengths with a known unit.
    std::int64_t unit_of(const std::vector<RangeSeries>& all, const std::string& name,
                         Sink& sink) const {
        const std::string suffix = name.substr(name.rfind('_') + 1);
        const bool is_total = table::is_one_of(suffix, "total sum");
        if (table::is_one_of(suffix, "count bucket") || (is_total && options_.cumulative.empty())) {
            sink.refuse(name + " is a counter; expected lengths, so query a maximum or a quantile" +
                        (is_total ? ", or read its increases with --cumulative yes" : ""));
            return 0;
        }
        std::vector<std::string> notes;
        const std::int64_t unit = table::unit_under(name, options_, notes);
        for (const std::string& note : notes) sink.note(note);
        if (unit != 0) return unit;
        const bool states = std::ranges::all_of(all, [](const RangeSeries& series) {
            return std::ranges::all_of(series.samples, [](const RangeSample& sample) {
                return table::is_one_of(sample.value, "0 1 NaN");
            });
        });
        if (name.empty() && !states) {
            sink.note("the values are read as seconds; if they are not, add --unit");
            return input::ns_per_s;
        }
        sink.refuse(name.empty()
                        ? "all values are 0 or 1; add --column up if 0 means an outage, "
                          "or --unit s if they are lengths"
                        : name + " has no unit; give it with --unit (ns, us, ms, s, m or h)");
        return 0;
    }

    void add_lengths(const std::vector<RangeSeries>& all, const std::string& name, Sink& sink) {
        const table::NameDoubt doubt = table::doubt_about(name, measure_, name == options_.column);
        if (doubt.refuses) return sink.refuse(doubt.text);
        if (!doubt.text.empty()) sink.note(doubt.text);
        const std::int64_t unit = unit_of(all, name, sink);
        if (unit == 0) return;
        sink.note("each new value counts as one event; a query for an average hides the longest");
        RunningTotals totals(options_, measure_, name, name.empty() ? "the value" : name,
                             RunningTotals::Rows::Samples);
        table::MissingAnswers missing;
        const RangeSteps steps = steps_of(all);
        if (steps.is_gap(steps.longest))
            sink.note(fmt::format("samples are missing for {}; what happened then is missing too",
                                  text::span_text(steps.longest - steps.usual)));
        // A counter's increase over a gap is the sum of all events in it, and no single length.
        totals.skip_increases_over(steps.usual * 2);
        for (std::size_t i = 0; i < all.size(); ++i)
            for (const RangeSample& sample : all[i].samples) {
                sink.stamp_in_any_order(sample.at);
                if (measure_ == Measure::RoundTrip) missing.see(sample.at, sample.value != "NaN");
                std::string_view rest = sample.value;
                if (const auto number = input::take_decimal(rest, false); number && rest.empty())
                    totals.add(std::to_string(i), input::scaled(*number, unit), sink);
                else if (sample.value == "NaN")
                    sink.skip("samples without a value (NaN)");
                else
                    sink.unreadable("samples that are not a finite number");
            }
        totals.finish(sink);
        missing.finish(sink);
    }

    const ReadOptions& options_;
    Measure measure_;
    std::string text_;
    std::uint64_t lines_ = 1;  ///< in text_
};

bool is_query_answer(std::string_view line) {
    line = input::trimmed(line);
    if (line.starts_with("\"resultType\"")) return true;
    return line.starts_with('{') && (input::after(line, "\"resultType\"") ||
                                     line.starts_with(R"({"status":"error","errorType")"));
}

}  // namespace

const FormatEntry prometheus_range_format{
    {"prometheus-range", "the JSON answer to a range query of Prometheus", Measure::Pause},
    is_query_answer,
    nullptr,
    [](const ReadOptions& options, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<PrometheusRange>(options, measure);
    },
    "the answer has no lengths and no outages; check the query, its range, and --column"};

}  // namespace lockstep::logs
