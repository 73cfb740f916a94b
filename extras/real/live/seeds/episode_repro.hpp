#pragma once

#include "extras/real/episodes/repro.hpp"
#include "extras/real/live/seeds/subject_options.hpp"

namespace lockstep::real::live {

/// The repro of `lockstep live`.
struct EpisodeRepro final : Repro {
    EpisodeRepro() = default;
    EpisodeRepro(SubjectOptions given, Subject tested, Episode failed)
        : options(std::move(given)), subject(std::move(tested)), episode(std::move(failed)) {}

    std::unique_ptr<Repro> blank() const override { return std::make_unique<EpisodeRepro>(); }
    std::string text() const override;
    Result<void> read(const std::string& path) override;
    Result<void> prepare(const std::string& path) override;
    const Setup& setup() const override { return subject.setup; }
    Words words() const override;
    std::optional<Played> play(const Workers& workers, const KeptFiles& kept) const override;
    Variant play_variant(const Workers& workers, std::int64_t number) const override;
    void explain(Finding& finding, const Workers& workers,
                 const repro::ShrinkOptions* shrinking) override;
    std::string why_idle(const EpisodeResult& result) const override;
    Result<bool> survey(const Workers& workers) override;
    bool expects(std::string_view failure) const override { return subject.knows(failure); }

    SubjectOptions options;
    Subject subject;  ///< until prepare(), it has only what was surveyed
    Episode episode;
};

}  // namespace lockstep::real::live
