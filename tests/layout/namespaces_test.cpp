// A reader who sees `repro::Shrinker` must know in which folder to look.
#include "tests/layout/source_tree.hpp"
#include "tests/support/catch.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace lockstep::test::layout::namespaces {
namespace {

/// The namespaces that a file may open although they name none of its folders.
bool is_exempt(std::string_view name, std::string_view path) {
    return name == "kinds" ||  // each checker adds its kinds of violations to this one list
           name == "sim" ||    // each message specialises sim::PayloadTraits
           (name == "gen" && path == "tools/testing/rapidcheck.hpp") ||  // a public name
           (name == "probe" && path == "core/base/probe.hpp") ||
           (name == "systems" && path.starts_with("scenarios/plan/known_systems.")) ||
           // packed() finds members_of() only in the namespace of its argument.
           (name == "harness" && path == "extras/real/episodes/result.hpp");
}

/// True if the block from `at` on has only forward declarations, such as `struct Outcome;`.
bool only_declares(const std::vector<Token>& tokens, std::size_t at) {
    for (; at < tokens.size() && tokens[at].text != "}"; ++at)
        if (tokens[at].text == "{" || tokens[at].text == "(" || tokens[at].text == "=")
            return false;
    return true;
}

/// Returns the names directly below `lockstep` that the file opens, but that name none of its
/// folders.
std::vector<std::string> misplaced_in(const std::string& path, std::string_view source) {
    const std::string code = code_of(source);
    const std::vector<Token> tokens = tokens_of(code);
    std::vector<std::string> names;
    for (std::size_t i = 0; i + 4 < tokens.size(); ++i) {
        if (tokens[i].text != "namespace" || tokens[i + 1].text != "lockstep" ||
            tokens[i + 2].text != "::" || (i > 0 && tokens[i - 1].text == "using"))
            continue;
        const std::string name(tokens[i + 3].text);
        std::size_t block = i;
        while (block < tokens.size() && tokens[block].text != "{") ++block;
        const auto is_folder = [&](const std::string& one) {
            return ("/" + path).contains("/" + one + "/");
        };
        if (!is_exempt(name, path) && !is_folder(name) && !is_folder(name + "s") &&
            !only_declares(tokens, block + 1))
            names.push_back(name);
    }
    return names;
}

TEST_CASE("layout: a namespace names a folder of its file") {
    std::size_t files = 0;
    for (const SourceFile& file : source_tree()) {
        if (file.path.starts_with("tests/")) continue;
        ++files;
        for (const std::string& name : misplaced_in(file.path, file.text))
            FAIL_CHECK(file.path << ": lockstep::" << name << " names none of the file's folders");
    }
    CHECK(files > 1'000);
}

TEST_CASE("layout: a namespace of another folder is found") {
    using Names = std::vector<std::string>;
    const std::string_view source = "namespace lockstep::harness { void run(); }";
    CHECK(misplaced_in("tools/gate/a.hpp", source) == Names{"harness"});
    CHECK(misplaced_in("tools/harness.hpp", source) == Names{"harness"});
    CHECK(misplaced_in("harness/meters/a.hpp", source).empty());
    CHECK(misplaced_in("tools/gate/a.hpp", "namespace lockstep::harness { struct Outcome; }")
              .empty());
}

}  // namespace
}  // namespace lockstep::test::layout::namespaces
