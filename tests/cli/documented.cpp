#include "tests/cli/documented.hpp"

#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/places.hpp"

#include <algorithm>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string_view>
#include <sys/file.h>
#include <unistd.h>

namespace lockstep::test::documented {
namespace {

namespace fs = std::filesystem;
using Lines = std::vector<std::string>;

Lines lines_of(const std::string& text) {
    Lines lines;
    std::istringstream in(text);
    for (std::string line; std::getline(in, line);) lines.push_back(line);
    return lines;
}

std::string text_of(const fs::path& file) {
    std::ifstream in(file, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), {}};
}

constexpr std::string_view dots = "...";

bool is_dots(const std::string& line) {
    const auto from = line.find_first_not_of(' ');
    return from != std::string::npos && line.substr(from) == dots;
}

/// The words of a line, each number in them as '#': what stays alike when only numbers change.
Lines words_of(const std::string& line) {
    Lines words;
    std::istringstream in(line);
    for (std::string word; in >> word;) {
        std::string plain;
        for (const char c : word)
            if (c < '0' || c > '9')
                plain += c;
            else if (!plain.ends_with('#'))
                plain += '#';
        words.push_back(plain);
    }
    return words;
}

/// What a word counts for: the first one most, as it names the row of a table.
std::size_t weight(const Lines& words, std::size_t i) {
    if (i >= words.size()) return 0;
    const bool named = std::ranges::any_of(
        words[i], [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); });
    return !named ? 1 : i == 0 ? 6 : 2;
}

/// A shown line whose end was left out.
bool is_cut(const std::string& shown) {
    return shown.size() > dots.size() && shown.ends_with(dots) && !is_dots(shown);
}

/// The printed line, cut after as many words as the shown one has.
std::string cut_like(const std::string& shown, const std::string& printed) {
    if (!is_cut(shown)) return printed;
    std::size_t end = 0;
    for (std::size_t words = words_of(shown).size() - 1; words > 0; --words) {
        end = std::min(printed.find_first_not_of(' ', end), printed.size());
        end = std::min(printed.find(' ', end), printed.size());
    }
    return printed.substr(0, end) + " ...";
}

/// How much the two are alike: 1 if they are equal, 0 if they share less than half.
double likeness(const std::string& shown, const std::string& printed) {
    const std::string seen = cut_like(shown, printed);
    if (shown == seen) return 1;
    const Lines a = words_of(shown);
    const Lines b = words_of(seen);
    std::size_t same = 0;
    std::size_t all = 0;
    for (std::size_t i = 0; i < std::max(a.size(), b.size()); ++i) {
        const std::size_t counts = std::max(weight(a, i), weight(b, i));
        all += counts;
        if (i < a.size() && i < b.size() && a[i] == b[i]) same += counts;
    }
    if (2 * same < all || all == 0) return 0;
    return 0.9 * static_cast<double>(same) / static_cast<double>(all);
}

/// Which printed line each shown one has become; SIZE_MAX: none. Of all choices that keep the order
/// the one that is most alike, and of equal ones that in which neighbours stay neighbours.
std::vector<std::size_t> matches(const Lines& shown, const Lines& printed) {
    struct Best {
        double score = 0;
        std::size_t shown = SIZE_MAX;  ///< the match before
        std::size_t printed = SIZE_MAX;
    };
    const std::size_t m = shown.size();
    const std::size_t n = printed.size();
    std::vector<std::vector<Best>> best(m, std::vector<Best>(n));
    Best end;
    for (std::size_t i = 0; i < m; ++i) {
        if (is_dots(shown[i])) continue;
        for (std::size_t j = 0; j < n; ++j) {
            const double alike = likeness(shown[i], printed[j]);
            if (alike == 0) continue;
            Best& here = best[i][j];
            for (std::size_t k = 0; k < i; ++k)
                for (std::size_t l = 0; l < j; ++l) {
                    if (best[k][l].score == 0) continue;
                    const bool neighbours = k + 1 == i && l + 1 == j;
                    const double score = best[k][l].score + (neighbours ? 0.01 : 0);
                    if (score > here.score) here = {score, k, l};
                }
            here.score += alike;
            if (here.score > end.score) end = {here.score, i, j};
        }
    }
    std::vector<std::size_t> found(m, SIZE_MAX);
    while (end.shown != SIZE_MAX) {
        found[end.shown] = end.printed;
        end = best[end.shown][end.printed];
    }
    return found;
}

/// A line that weakens a verdict. No page may hide it behind dots.
bool is_caveat(const std::string& line) {
    const Lines words = words_of(line);
    const std::string first = words.empty() ? "" : words.front();
    return first == "warning" || first == "note" || first == "excused" || first == "missing" ||
           first == "INCONCLUSIVE" || first == "UNDECIDED";
}

/// What of the output is to be shown: the lines that were, and dots where others are left out.
Lines shown_now(const Lines& shown, const Lines& printed) {
    const std::vector<std::size_t> found = matches(shown, printed);
    const auto own_dots = std::ranges::find_if(shown, is_dots);
    std::string gap = own_dots == shown.end() ? "     ..." : *own_dots;
    Lines now;
    std::size_t next = 0;
    const auto leave_out_up_to = [&](std::size_t end) {
        for (bool has_dots = false; next < end; ++next) {
            const bool shows = is_caveat(printed[next]);
            if (shows || !has_dots) now.push_back(shows ? printed[next] : gap);
            has_dots = !shows;
        }
    };
    for (std::size_t i = 0; i < shown.size(); ++i) {
        if (is_dots(shown[i])) gap = shown[i];
        if (found[i] == SIZE_MAX) continue;
        leave_out_up_to(found[i]);
        now.push_back(cut_like(shown[i], printed[found[i]]));
        next = found[i] + 1;
    }
    leave_out_up_to(printed.size());
    return now;
}

/// Commands that are run in one shell, one after the other, and where their output is shown.
struct Example {
    std::string command;
    std::size_t from = 0;  ///< the first line of its output
    std::size_t to = 0;    ///< behind the last
};
struct Block {
    std::string indent;
    std::vector<Example> examples;
};

/// The block that begins with the command in line `at`. It ends where its fence or indentation
/// does.
Block block_at(const Lines& page, std::size_t at) {
    Block block;
    block.indent = page[at].substr(0, page[at].find('$'));
    const auto inside = [&](std::size_t i) {
        // An empty line belongs to an indented block that goes on behind it.
        if (!block.indent.empty())
            while (i < page.size() && page[i].empty()) ++i;
        return i < page.size() && page[i].starts_with(block.indent) && !page[i].starts_with("```");
    };
    while (inside(at)) {
        Example example;
        example.command = page[at++].substr(block.indent.size() + 2);
        while (example.command.ends_with('\\') && inside(at)) example.command += "\n" + page[at++];
        example.from = at;
        while (inside(at) && !page[at].starts_with(block.indent + "$ ")) ++at;
        example.to = at;
        block.examples.push_back(example);
    }
    return block;
}

/// Some take minutes: they are run where LOCKSTEP_SLOW_EXAMPLES is set, as in `.ci/run --full`.
bool is_run(const Example& example) {
    static const bool all = std::getenv("LOCKSTEP_SLOW_EXAMPLES") != nullptr;
    return all || !example.command.starts_with("lockstep lease ") ||
           example.command.starts_with("lockstep lease four-faults ") ||
           example.command == "lockstep lease --pauses '1/day x 14s'";
}

/// A copy of what the pages speak of, so that nothing is written among the sources.
class Workplace {
public:
    Workplace() {
        const fs::path source = places::source_dir;
        const fs::path here = folder_.path();
        for (const char* folder : {"examples/lease", "examples/lease-file/scenarios"}) {
            fs::create_directories(here / folder);
            fs::copy(source / folder, here / folder, fs::copy_options::recursive);
        }
        fs::copy_file(source / "examples/cut-off-holder.toml",
                      here / "examples/cut-off-holder.toml");
    }
    /// What each of the commands prints to standard output.
    std::vector<Lines> run(const Block& block, const std::string& where,
                           const std::string& moves) const {
        const std::string mark = "=== end of a documented command ===";
        std::string script = "cd " + folder_.path() + "; PATH='" + where + "':$PATH\n" + moves;
        for (const Example& example : block.examples)
            script += (is_run(example) ? example.command : ":") + "\necho '" + mark + "'\n";
        std::vector<Lines> outputs(1);
        for (const std::string& line :
             lines_of(program::shell("{ " + script + "} 2>/dev/null").out))
            if (line == mark)
                outputs.emplace_back();
            else
                outputs.back().push_back(line);
        outputs.resize(block.examples.size());
        return outputs;
    }

private:
    program::Folder folder_;
};

bool calls(const Block& block, const std::string& program) {
    return std::ranges::any_of(block.examples, [&](const Example& example) {
        return example.command.starts_with(program + " ");
    });
}

/// With few cases, only the README's commands of `lockstep` are run.
bool runs_commands(const std::string& page, const std::string& program) {
    return page == "README.md" || program != "lockstep" || wants_all_cases() ||
           std::getenv("LOCKSTEP_SLOW_EXAMPLES") != nullptr;
}

}  // namespace

std::vector<std::string> pages() {
    std::vector<std::string> all{"README.md"};
    for (const auto& entry :
         fs::recursive_directory_iterator(fs::path(places::source_dir) / "docs"))
        if (entry.path().extension() == ".md")
            all.push_back(entry.path().lexically_relative(places::source_dir).string());
    std::sort(all.begin(), all.end());
    return all;
}

std::string refreshed(const std::string& text, const std::string& program,
                      const std::string& where) {
    const Lines page = lines_of(text);
    std::string now;
    const auto keep = [&](std::size_t from, std::size_t to) {
        for (; from < to; ++from) now += page[from] + "\n";
    };
    std::size_t done = 0;
    std::string moves;  // each `cd` so far: a reader types one block after the other
    for (std::size_t i = 0; i < page.size(); ++i) {
        if (!page[i]
                 .substr(std::min(page[i].find_first_not_of(' '), page[i].size()))
                 .starts_with("$ "))
            continue;
        const Block block = block_at(page, i);
        i = block.examples.back().to;
        const std::string begins_in = moves;
        for (const Example& example : block.examples)
            if (example.command.starts_with("cd ")) moves += example.command + "\n";
        if (!calls(block, program)) continue;
        const auto outputs = Workplace().run(block, where, begins_in);
        for (std::size_t k = 0; k < block.examples.size(); ++k) {
            const Example& example = block.examples[k];
            keep(done, example.from);
            done = example.to;
            Lines shown;
            for (std::size_t l = example.from; l < example.to; ++l)
                shown.push_back(page[l].empty() ? "" : page[l].substr(block.indent.size()));
            if (!is_run(example)) shown.clear();
            if (shown.empty()) {
                keep(example.from, example.to);
                continue;
            }
            for (const std::string& line : shown_now(shown, outputs[k]))
                now += line.empty() ? "\n" : block.indent + line + "\n";
        }
    }
    keep(done, page.size());
    return now;
}

std::string with_files(const std::string& text) {
    const Lines page = lines_of(text);
    std::string now;
    for (std::size_t i = 0; i < page.size(); ++i) {
        now += page[i] + "\n";
        const auto space = page[i].find(' ');
        if (!page[i].starts_with("```") || space == std::string::npos) continue;
        const fs::path file = fs::path(places::source_dir) / page[i].substr(space + 1);
        INFO(file);
        REQUIRE(fs::is_regular_file(file));
        now += text_of(file);
        while (i + 1 < page.size() && page[i + 1] != "```") ++i;
    }
    return now;
}

void check_pages(const std::string& program, const std::string& where) {
    const bool update = std::getenv("LOCKSTEP_UPDATE_GOLDEN") != nullptr;
    for (const std::string& name : pages()) {
        const fs::path path = fs::path(places::source_dir) / name;
        // Another test may write what another program prints into the same page.
        const int page = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
        REQUIRE(page >= 0);
        if (update) ::flock(page, LOCK_EX);
        const std::string text = text_of(path);
        std::string now = with_files(text);
        if (update || runs_commands(name, program)) now = refreshed(now, program, where);
        if (update && now != text) std::ofstream(path, std::ios::binary) << now;
        ::close(page);
        if (update || now == text) continue;
        const Lines before = lines_of(text);
        const Lines after = lines_of(now);
        std::size_t i = 0;
        while (i < std::min(before.size(), after.size()) && before[i] == after[i]) ++i;
        FAIL_CHECK(name << ":" << i + 1 << " is out of date.\n  shown  "
                        << (i < before.size() ? before[i] : "") << "\n  now    "
                        << (i < after.size() ? after[i] : "")
                        << "\nLOCKSTEP_UPDATE_GOLDEN=1 script/test documented installed\n"
                           "writes the pages anew.");
    }
}

}  // namespace lockstep::test::documented
