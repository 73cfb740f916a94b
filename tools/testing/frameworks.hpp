#pragma once

#include "sim/fiber.hpp"

#include <cstdint>
#include <functional>
#include <string>

#ifdef CATCH_TEST_MACROS_HPP_INCLUDED  // version 3 of Catch2
#include <catch2/catch_translate_exception.hpp>
#include <catch2/interfaces/catch_interfaces_capture.hpp>
#include <catch2/reporters/catch_reporter_event_listener.hpp>
#include <catch2/reporters/catch_reporter_registrars.hpp>
#endif

/// Connects to the test framework whose header was included before this one. A failure can then
/// name its test, and a failed assertion in a worker gets a story.
namespace lockstep::tools::testing {

enum class Framework : std::uint8_t { Catch, Google };
bool name_tests_by(Framework framework, std::string (*current_test)()) noexcept;
/// `count` returns a number that rises with each failed assertion. It may need `watch`, which runs
/// a function.
bool count_failures_by(std::uint64_t (*count)(),
                       void (*watch)(const std::function<void()>&) = nullptr) noexcept;
/// `warn` adds a text to the output of the current test, and does not fail it.
void warn_by(void (*warn)(const std::string&)) noexcept;

#if defined(CATCH_TEST_MACROS_HPP_INCLUDED) || \
    defined(TWOBLUECUBES_SINGLE_INCLUDE_CATCH_HPP_INCLUDED)

inline std::uint64_t& failed_checks() {
    static std::uint64_t count = 0;
    return count;
}

inline void warn_in_catch(const std::string& text) {
    // WARN has another name in some configurations, and logging libraries define it, too.
    Catch::AssertionHandler warning("WARN", CATCH_INTERNAL_LINEINFO, Catch::StringRef(),
                                    Catch::ResultDisposition::ContinueOnFailure);
    warning.handleMessage(Catch::ResultWas::Warning, std::string(text));
    warning.complete();
}

#ifdef CATCH_TEST_MACROS_HPP_INCLUDED
struct FailureCounter final : Catch::EventListenerBase {
    using EventListenerBase::EventListenerBase;
    void assertionEnded(const Catch::AssertionStats& stats) override {
        if (!stats.assertionResult.isOk()) ++failed_checks();
    }
};

inline void connect_to_catch() {
    static const Catch::ListenerRegistrar<FailureCounter> counter("lockstep");
    // Catch2 would take a crash within an assertion for its failure.
    static const Catch::ExceptionTranslatorRegistrar crash(
        +[](const sim::FiberKilled&) -> std::string { sim::Fiber::abandon(); });
    count_failures_by([] { return failed_checks(); });
}
#else
/// Version 2 shows its listeners only to the file with main(). So this stands before its results.
class FailureCounter final : Catch::IResultCapture {
public:
    FailureCounter() { Catch::getCurrentMutableContext().setResultCapture(next_ ? this : nullptr); }
    ~FailureCounter() override { Catch::getCurrentMutableContext().setResultCapture(next_); }
    FailureCounter(const FailureCounter&) = delete;
    FailureCounter& operator=(const FailureCounter&) = delete;

private:
    using Info = const Catch::AssertionInfo&;
    using Reaction = Catch::AssertionReaction&;
    using Kind = Catch::ResultWas::OfType;

    void count() { failed_checks() += next_->lastAssertionPassed() ? 0 : 1; }
    void handleExpr(Info info, const Catch::ITransientExpression& what, Reaction then) override {
        next_->handleExpr(info, what, then), count();
    }
    void handleMessage(Info info, Kind kind, const Catch::StringRef& text, Reaction then) override {
        next_->handleMessage(info, kind, text, then), count();
    }
    void handleUnexpectedExceptionNotThrown(Info info, Reaction then) override {
        next_->handleUnexpectedExceptionNotThrown(info, then), count();
    }
    void handleUnexpectedInflightException(Info info, const std::string& text,
                                           Reaction then) override {
        next_->handleUnexpectedInflightException(info, text, then), count();
    }
    void handleNonExpr(Info info, Kind kind, Reaction then) override {
        next_->handleNonExpr(info, kind, then), count();
    }
    void handleIncomplete(Info info) override {
        const sim::Fiber* fiber = sim::Fiber::running();
        if (fiber == nullptr || !fiber->unwinding()) next_->handleIncomplete(info), count();
    }

    bool sectionStarted(const Catch::SectionInfo& info, Catch::Counts& counts) override {
        return next_->sectionStarted(info, counts);
    }
    void sectionEnded(const Catch::SectionEndInfo& end) override { next_->sectionEnded(end); }
    void sectionEndedEarly(const Catch::SectionEndInfo& end) override {
        next_->sectionEndedEarly(end);
    }
    Catch::IGeneratorTracker& acquireGeneratorTracker(Catch::StringRef name,
                                                      const Catch::SourceLineInfo& at) override {
        return next_->acquireGeneratorTracker(name, at);
    }
#ifdef CATCH_CONFIG_ENABLE_BENCHMARKING
    void benchmarkPreparing(const std::string& name) override { next_->benchmarkPreparing(name); }
    void benchmarkStarting(const Catch::BenchmarkInfo& of) override {
        next_->benchmarkStarting(of);
    }
    void benchmarkEnded(const Catch::BenchmarkStats<>& of) override { next_->benchmarkEnded(of); }
    void benchmarkFailed(const std::string& error) override { next_->benchmarkFailed(error); }
#endif
    void pushScopedMessage(const Catch::MessageInfo& it) override { next_->pushScopedMessage(it); }
    void popScopedMessage(const Catch::MessageInfo& it) override { next_->popScopedMessage(it); }
    void emplaceUnscopedMessage(const Catch::MessageBuilder& it) override {
        next_->emplaceUnscopedMessage(it);
    }
    void handleFatalErrorCondition(Catch::StringRef text) override {
        next_->handleFatalErrorCondition(text);
    }
    bool lastAssertionPassed() override { return next_->lastAssertionPassed(); }
    void assertionPassed() override { next_->assertionPassed(); }
    std::string getCurrentTestName() const override { return next_->getCurrentTestName(); }
    const Catch::AssertionResult* getLastResult() const override { return next_->getLastResult(); }
    void exceptionEarlyReported() override { next_->exceptionEarlyReported(); }

    Catch::IResultCapture* const next_ = Catch::getCurrentContext().getResultCapture();
};

inline void connect_to_catch() {
    // Catch2 would take a crash within an assertion for its failure.
    static const Catch::ExceptionTranslatorRegistrar crash(
        +[](sim::FiberKilled&) -> std::string { sim::Fiber::abandon(); });
    count_failures_by([] { return failed_checks(); },
                      [](const std::function<void()>& runs) {
                          const FailureCounter counter;
                          runs();
                      });
}
#endif

// NOLINTNEXTLINE(cert-err58-cpp): Catch2 registers its own tests in this way
inline const bool named_by_catch =
    (connect_to_catch(), warn_by(warn_in_catch), name_tests_by(Framework::Catch, [] {
         return ::Catch::getResultCapture().getCurrentTestName();
     }));

#elif defined(GTEST_TEST)

struct FailureCounter final : ::testing::EmptyTestEventListener {
    static std::uint64_t count() {
        static const FailureCounter* const counter = [] {
            auto* made = new FailureCounter();  // GoogleTest deletes it
            ::testing::UnitTest::GetInstance()->listeners().Append(made);
            return made;
        }();
        return counter->failures;
    }
    void OnTestPartResult(const ::testing::TestPartResult& result) override {
        if (result.failed()) ++failures;
    }
    std::uint64_t failures = 0;
};

inline const bool named_by_google =
    count_failures_by(FailureCounter::count) && name_tests_by(Framework::Google, [] {
        const auto* test = ::testing::UnitTest::GetInstance()->current_test_info();
        return test == nullptr ? "" : std::string(test->test_suite_name()) + "." + test->name();
    });

#endif

}  // namespace lockstep::tools::testing
