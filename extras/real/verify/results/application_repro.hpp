#pragma once

#include "extras/real/episodes/repro.hpp"
#include "extras/real/verify/model/episode.hpp"

namespace lockstep::real::verify {

/// The repro of `lockstep verify`.
struct ApplicationRepro final : real::Repro {
    ApplicationRepro() = default;
    ApplicationRepro(Subject tested, Episode failed, RunResult result)
        : subject(std::move(tested)), episode(std::move(failed)), failure(std::move(result)) {}

    std::unique_ptr<Repro> blank() const override { return std::make_unique<ApplicationRepro>(); }
    std::string text() const override;
    Result<void> read(const std::string& path) override;
    Result<void> prepare(const std::string& path) override;
    const Setup& setup() const override { return subject.setup; }
    Words words() const override;
    std::optional<real::Played> play(const Workers& workers, const KeptFiles& kept) const override;
    Variant play_variant(const Workers& workers, std::int64_t number) const override;
    void explain(Finding& finding, const Workers& workers,
                 const repro::ShrinkOptions* shrinking) override;
    std::string why_idle(const EpisodeResult& result) const override;

    Subject subject;  ///< until prepare(), it has only the options and the calm pace
    Episode episode;
    std::optional<RunResult> failure;  ///< saves explain() a run

private:
    void shrink(Finding& finding, const Workers& workers, const repro::ShrinkOptions& shrinking);
};

/// For --keep-going: the check's last line, with # in place of its numbers.
std::string group_of(const RunResult& failure);

/// False also for a file that is no repro at all.
bool is_application_repro(const std::string& path);

}  // namespace lockstep::real::verify
