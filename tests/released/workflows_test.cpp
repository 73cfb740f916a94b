// Runs the shell steps of the workflows in examples/ci. Each job gets an empty folder, and sees
// nothing of other jobs except their artifacts.
#include "core/base/format.hpp"
#include "tests/cli/program.hpp"

#if __has_include(<yaml-cpp/yaml.h>)
#include <set>
#include <string>
#include <yaml-cpp/yaml.h>

namespace lockstep::test::workflows {
namespace {

using Jobs = std::set<std::string>;

/// Makes the repository that the jobs check out, and an archive to download. The build takes no
/// time, but fails without script/bootstrap, as on a new machine.
constexpr const char* make_repository = R"sh(
mkdir -p repo/script repo/tests/lock artifacts bin unpacked
printf '#!/bin/sh\nexec "%s" "$@"\n' "$PROGRAM" >unpacked/lockstep
echo 'cp "$LOCKSTEP_ARCHIVE" "$3"' >bin/curl
echo true >bin/git
echo true >bin/apt-get
echo true >bin/pip
echo 'touch "$HOME/packages"' >repo/script/bootstrap
echo 'test -n "$LOCKSTEP_ALL_CASES" || test "$1" = tests_large_life' >repo/script/test
echo 'to=$(dirname "$0")/../build/$1
      test -f "$HOME/packages" && mkdir -p "$to" && cp "$ROOT/unpacked/$2" "$to"' >repo/script/build
echo 'test -f "$HOME/packages" && shift && exec "$PROGRAM" gate "$@"' >repo/script/gate
echo '"$PROGRAM" run mine.toml --history a.jsonl; test -s a.jsonl' >repo/tests/lock/run
chmod +x unpacked/lockstep bin/* repo/script/* repo/tests/lock/run
tar czf archive.tar.gz unpacked
sed -e '/^\[\[expect/,$d' -e "s/\"none\"/\"$FENCING\"/" "$SCENARIO" >repo/mine.toml
)sh";

class Pipeline {
public:
    Pipeline(const std::string& file, const std::string& fencing)
        : workflow_(YAML::LoadFile(fmt::format("{}/examples/ci/{}", places::source_dir, file))) {
        REQUIRE(passes(
            ".", fmt::format("FENCING={} SCENARIO='{}/tests/released/157646f/scenario.toml'{}",
                             fencing, places::source_dir, make_repository)));
    }

    /// Runs the jobs in the order of the file, and returns those that fail.
    Jobs failed_jobs() {
        const bool github = workflow_["jobs"].IsDefined();
        if (github) CHECK(workflow_["on"].IsDefined());
        Jobs failed;
        for (const auto& entry : github ? workflow_["jobs"] : workflow_) {
            const auto name = entry.first.as<std::string>();
            const YAML::Node job = entry.second;
            if (!job.IsMap() || !job[github ? "steps" : "script"]) continue;
            const std::size_t parts = job["strategy"] ? job["strategy"]["matrix"]["shard"].size()
                                                      : job["parallel"].as<std::size_t>(1);
            for (std::size_t part = 1; part <= parts; ++part)
                if (!passes(fmt::format("{}-{}", name, part),
                            github ? github_job(job, part) : gitlab_job(name, job, part)))
                    failed.insert(name);
        }
        return failed;
    }
    const std::string& log() const { return log_; }

private:
    bool passes(const std::string& folder, const std::string& script) {
        const auto answer = program::shell(fmt::format(
            "mkdir -p {0}/{1} && cd {0}/{1} && env -i HOME=$PWD ROOT={0} "
            "PATH=\"{0}/bin:$PATH\" PROGRAM='{2}' SCENARIOS=mine.toml SEEDS=8 "
            "GITHUB_RUN_NUMBER=7 CI_PIPELINE_IID=7 CI_MERGE_REQUEST_DIFF_BASE_SHA=5c372e7 "
            "LOCKSTEP_ARCHIVE={0}/archive.tar.gz sh -e {3}",
            root_.path(), folder, places::program, root_.write("job.sh", script)));
        log_ += answer.out;
        return answer.code == 0;
    }

    static std::string github_action(const std::string& action, const YAML::Node& with) {
        const auto path = with["path"].as<std::string>(".");
        const auto name = with["name"].as<std::string>(with["pattern"].as<std::string>("*"));
        if (action.starts_with("actions/checkout@")) return "cp -r $ROOT/repo/. " + path;
        if (action.starts_with("actions/cache")) return ":";  // the first run finds none
        // An artifact has the contents of a folder, and loses the permission to execute.
        if (action.starts_with("actions/upload-artifact@"))
            return fmt::format(
                "from={0}; test -f $from || from=$from/.; mkdir $ROOT/artifacts/{1}; cp -r "
                "--no-preserve=mode $from $ROOT/artifacts/{1}",
                path, name);
        REQUIRE(action.starts_with("actions/download-artifact@"));
        const bool merged = with["name"] || with["merge-multiple"].as<bool>(false);
        return fmt::format("mkdir -p {0}; cp -r $ROOT/artifacts/{1}{2} {0}", path, name,
                           merged ? "/." : "");
    }

    static std::string github_job(const YAML::Node& job, std::size_t part) {
        std::string script;
        for (const auto& step : job["steps"]) {
            if (step["if"]) continue;  // only keeps reports
            for (const auto& variable : step["env"])
                script +=
                    fmt::format("{}='{}' ", variable.first.Scalar(), variable.second.Scalar());
            const YAML::Node with = step["with"] ? step["with"] : YAML::Node(YAML::NodeType::Map);
            script += step["run"] ? "sh -e <<'STEP'\n" + step["run"].Scalar() + "\nSTEP"
                                  : github_action(step["uses"].Scalar(), with);
            script += "\n";
        }
        const std::string shard = "${{ matrix.shard }}";
        for (auto at = script.find(shard); at != std::string::npos; at = script.find(shard))
            script.replace(at, shard.size(), job["strategy"]["matrix"]["shard"][part - 1].Scalar());
        return script;
    }

    static std::string gitlab_job(const std::string& name, const YAML::Node& job,
                                  std::size_t part) {
        std::string script = "cp -r $ROOT/repo/. .\n";
        if (job["parallel"])
            script += fmt::format("export CI_NODE_INDEX={} CI_NODE_TOTAL={}\n", part,
                                  job["parallel"].Scalar());
        for (const auto& needed : job["needs"])
            script += fmt::format("cp -r $ROOT/artifacts/{}/. .\n", needed.Scalar());
        for (const auto& line : job["script"]) script += line.Scalar() + "\n";
        for (const auto& path : job["artifacts"]["paths"])
            script += fmt::format(
                "mkdir -p $ROOT/artifacts/{0}; test ! -e {1} || cp -r --parents {1} "
                "$ROOT/artifacts/{0}\n",
                name, path.Scalar());
        return script;
    }

    const YAML::Node workflow_;
    program::Folder root_;
    std::string log_;
};

void check_workflow(const std::string& file, const Jobs& failing_after_a_violation) {
    Pipeline safe(file, "fenced");
    Pipeline unsafe(file, "none");
    const Jobs without_violation = safe.failed_jobs();
    const Jobs with_violation = unsafe.failed_jobs();
    INFO(file << "\n" << safe.log() << unsafe.log());
    CHECK(without_violation.empty());
    CHECK(with_violation == failing_after_a_violation);
    CHECK(unsafe.log().contains("FENCE-2 NoLostUpdate"));
}

}  // namespace

TEST_CASE("workflows: each example passes, and fails after a violation") {
    check_workflow("github-pull-request.yml", {"gate"});
    check_workflow("github-nightly.yml", {"merge"});
    check_workflow("github-own-lock.yml", {"lock"});
    check_workflow("gitlab-ci.yml", {"gate", "gate-change", "merge"});
}

TEST_CASE("workflows: main and red gates fill the cache of pull requests") {
    const YAML::Node workflow =
        YAML::LoadFile(fmt::format("{}/examples/ci/github-pull-request.yml", places::source_dir));
    CHECK(workflow["on"]["push"]["branches"][0].Scalar() == "main");
    const YAML::Node steps = workflow["jobs"]["gate"]["steps"];
    const YAML::Node last = steps[steps.size() - 1];
    CHECK(last["uses"].Scalar().starts_with("actions/cache/save@"));
    CHECK(last["if"].Scalar() == "always()");
    CHECK(last["with"]["key"].Scalar() == steps[1]["with"]["key"].Scalar());
}

}  // namespace lockstep::test::workflows
#else
TEST_CASE("workflows: are not run without yaml-cpp") {
    lockstep::test::skipped("install yaml-cpp to run the workflows of examples/ci");
}
#endif
