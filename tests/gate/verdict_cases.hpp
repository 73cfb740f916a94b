#pragma once

#include "tests/cli/program.hpp"
#include "tests/support/effort.hpp"

#include <filesystem>
#include <initializer_list>
#include <string>

namespace lockstep::test::true_verdicts {

using program::Answer;
using program::says;

/// A temporary folder with copies of the scenario files in tests/gate/files/verdicts.
class Cases : public program::Folder {
public:
    Cases() {
        std::filesystem::copy(std::string(places::source_dir) + "/tests/gate/files/verdicts",
                              path());
    }

    /// Runs the command, and checks its exit code. The output must contain each of `words`. If a
    /// word starts with "!", the output must not contain the text after the "!".
    void expect(const std::string& arguments, int code,
                std::initializer_list<std::string> words) const {
        const Answer answer = lockstep_says(arguments);
        INFO(arguments << "\n" << answer.out);
        CHECK(answer.code == code);
        for (const std::string& word : words) {
            INFO(word);
            const bool is_wanted = !word.starts_with('!');
            CHECK(says(answer, word.substr(is_wanted ? 0 : 1)) == is_wanted);
        }
    }
    void gate(const std::string& arguments, int code,
              std::initializer_list<std::string> words) const {
        expect("gate " + arguments + " --base x --jobs 1 --no-shrink" +
                   few_or_all(" --corpus 4 --seeds 2", ""),
               code, words);
    }
};

}  // namespace lockstep::test::true_verdicts
