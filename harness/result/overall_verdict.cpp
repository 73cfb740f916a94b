#include "harness/result/overall_verdict.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::harness {

ExitCode exit_code(Status status) {
    switch (status) {
        case Status::Passed:
            return ExitCode::AsExpected;
        case Status::Inconclusive:
            return ExitCode::Inconclusive;
        case Status::Undecided:
            return ExitCode::Undecided;
        case Status::Failed:
            break;
    }
    return ExitCode::Violated;
}

void OverallVerdict::add(Status status, std::string text, std::string fingerprint) {
    findings_.push_back({status, std::move(text), std::move(fingerprint)});
}

void OverallVerdict::add_each(Status status, const std::vector<std::string>& texts) {
    for (const std::string& text : texts) add(status, text);
}

void OverallVerdict::merge(const OverallVerdict& other, std::string_view prefix) {
    for (const Finding& one : other.findings_)
        add(one.status, std::string(prefix) + one.text, one.fingerprint);
}

void OverallVerdict::accept(std::string_view fingerprint) {
    for (Finding& one : findings_)
        if (one.fingerprint == fingerprint) one.status = Status::Passed;
}

Status OverallVerdict::status() const {
    Status worst = Status::Passed;
    for (const Finding& one : findings_) worst = std::max(worst, one.status);
    return worst;
}

std::vector<std::string> OverallVerdict::texts(Status status) const {
    std::vector<std::string> all;
    for (const Finding& one : findings_)
        if (one.status == status) all.push_back(one.text);
    return all;
}

}  // namespace lockstep::harness
