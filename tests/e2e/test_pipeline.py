#!/usr/bin/env python3
"""The job runner of scripts/test and scripts/soak, in a small repository with its own manifest."""
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import textwrap
import unittest.mock

import harness

sys.path.insert(0, str(harness.ROOT / "tools"))
from ci import privileges, stalls  # noqa: E402

MANIFEST = """
[settings]
quick = []
[kinds.sample]
command = "echo {subject} $TEST_SEED >>build/ran"
paths = ["tests/jobs.toml"]
"""
SAMPLE = """
import pathlib, sys, unittest
sys.path.insert(0, {directory!r})
import harness, outcomes
with open("attempts", "a") as attempts:
    is_first_attempt = attempts.tell() == 0
    attempts.write("x")
class Sample(unittest.TestCase):
    def test_sample(self):
{body}
harness.main()
"""


class PipelineTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = {**os.environ, "PYTHONPATH": str(harness.ROOT / "tools")}
        self.write(".gitignore", "/build\n")
        self.write("tests/allowed_skips.toml", "")
        self.declare("")
        self.git("init", "--quiet")
        self.commit()
        self.write("tools/lint_base.txt", "HEAD")

    def git(self, *words):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.com", *words],
                       cwd=self.root, check=True)

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--quiet", "--allow-empty", "--no-gpg-sign", "--message=change")

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def declare(self, jobs, **seconds):
        """Jobs are recorded with one second, unless `seconds` has another time."""
        self.write("tests/jobs.toml", MANIFEST + textwrap.dedent(jobs))
        self.write("tests/times.txt", "".join(
            f"{kind}/{name} {seconds.get(name, 1)} 0\n"
            for kind in ("sample", "unit") for name in set(re.findall(r"\w+", jobs))))

    def start(self, *words, prefix=()):
        return subprocess.Popen([*prefix, sys.executable, "-B", "-m", "ci.pipeline", *words],
                                cwd=self.root, env=self.environment, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def finish(self, process, code):
        self.output, _ = process.communicate(timeout=300)
        self.assertEqual(process.returncode, code, self.output)

    def script(self, *words, code=0):
        self.finish(self.start(*words), code)

    def ran(self):
        """Returns (name, seed) of each job that ran since the last call."""
        path = self.root / "build/ran"
        lines = path.read_text().splitlines() if path.exists() else []
        path.unlink(missing_ok=True)
        return [tuple(line.split()) for line in lines]

    def names(self):
        return [name for name, _ in self.ran()]


class Verdicts(PipelineTest):
    def run_sample(self, body, code, more=""):
        """Runs one end-to-end test as CI does, and returns the number of attempts."""
        body = textwrap.indent(textwrap.dedent(body), " " * 8)
        self.write("sample.py", SAMPLE.format(directory=str(harness.ROOT / "tests/e2e"), body=body))
        self.declare(f"""
            [soak.sample.other]
            [required.sample.e2e]
            command = "python3 sample.py"
            env.PREDASTORE_BUILD = "{harness.BUILD}"
            reports = true
            {more}""")
        self.script("test", "--all", code=code)
        return len((self.root / "attempts").read_text())

    def test_lost_shards_fail_the_run_even_inside_a_timing_block(self):
        self.assertEqual(self.run_sample("""
            cluster = harness.Cluster()
            self.addCleanup(cluster.close)
            s3, ledger = cluster.boto3(), harness.Ledger()
            s3.create_bucket(Bucket="bucket")
            ledger.put(s3, "bucket", "key", harness.Pattern(1, harness.MIB))
            for file in harness.find_files(cluster.dir, "*.shard"):
                file.write_bytes(b"")
            with outcomes.timing():
                ledger.verify(s3)
        """, code=1), 1)
        self.assertIn("Unreadable: bucket/key cannot be read", self.output)

    def test_an_unclassified_failure_is_not_retried(self):
        self.assertEqual(self.run_sample("assert not is_first_attempt", code=1), 1)

    def test_a_timing_failure_is_retried_and_named(self):
        self.assertEqual(self.run_sample("with outcomes.timing(): assert not is_first_attempt",
                                         code=0), 2)
        self.assertIn("retried after a setup or timing failure: sample/e2e", self.output)
        first = self.root / "build/jobs/test/sample/e2e.first/log"
        self.assertIn("TimingFailure", first.read_text())
        self.assertIn(str(first), self.output)

    def test_a_setup_failure_is_retried_only_once(self):
        self.assertEqual(self.run_sample("with outcomes.setup('get'): raise OSError", code=1), 2)

    def test_a_timing_failure_does_not_cover_another_failure(self):
        self.assertEqual(self.run_sample("""
            with self.subTest():
                assert not is_first_attempt
            with outcomes.timing():
                assert not is_first_attempt
        """, code=1), 1)

    def test_a_file_that_exits_without_a_report_fails_the_run(self):
        self.run_sample("import os; os._exit(0)", code=1)

    def test_a_sanitizer_report_fails_a_test_that_passed(self):
        self.run_sample("""
            import os
            pathlib.Path(os.environ["TEST_REPORTS"], "sanitizer.7").write_text("double-free")
        """, code=1)
        self.assertIn("double-free", self.output)

    def test_a_skipped_file_fails_the_run(self):
        self.run_sample("self.skipTest('no client')", code=1)
        self.assertIn("Sample.test_sample was skipped (no client)", self.output)

    def test_an_allowed_skip_is_reported_as_skipped(self):
        self.write("tests/allowed_skips.toml",
                   '[[skip]]\ntests = ["sample/e2e:Sample.*"]\nreason = "no hardware"')
        self.run_sample("self.skipTest('later')", code=0)
        self.assertIn("(later): no hardware", self.output)
        self.assertIn("0 passed, 0 failed, 1 skipped", self.output)
        self.script("test", "--repeat", "1", "sample/e2e")

    def test_a_release_rejects_the_skips_that_block_it(self):
        self.write("tests/allowed_skips.toml",
                   '[[skip]]\ntests = ["*"]\nreason = "no cgroup"\nblocks_release = true')
        self.run_sample("self.skipTest('later')", code=0)
        self.environment["PREDASTORE_STRICT_SKIPS"] = "1"
        self.script("test", "--all", code=1)

    def test_jobs_run_the_program_of_a_given_release(self):
        self.write("build/top/bin/predastore", "released")
        subprocess.run(["tar", "-czf", "predastore-1-linux-amd64.tar.gz", "top"],
                       cwd=self.root / "build", check=True)
        self.environment["PREDASTORE_RELEASE"] = "build"
        self.run_sample("self.assertEqual(harness.BINARY.read_text(), 'released')", code=0)

    def test_lost_data_fails_a_job_that_ignores_the_exit_code(self):
        self.run_sample("raise outcomes.DataLoss('gone')", code=1)
        path = self.root / "sample.py"
        path.write_text(path.read_text().replace(
            "harness.main()", "try: harness.main()\nexcept SystemExit: pass"))
        self.script("test", "--all", code=1)
        self.assertIn("a test lost data", self.output)
        path.write_text(path.read_text().replace("DataLoss", "Unreadable"))
        self.script("test", "--all")

    def test_a_case_can_be_left_to_another_job(self):
        self.run_sample("Sample.test_sample = None", code=0)
        path = self.root / "sample.py"
        path.write_text(path.read_text().replace(
            "harness.main()", "    def test_slow(self): self.skipTest('slow')\nharness.main()"))
        self.script("test", "--all", code=1)
        with (self.root / "tests/jobs.toml").open("a") as manifest:
            manifest.write('leaves = { "*.test_slow" = "sample/other" }')
        self.script("test", "--all")


class ManifestChecks(PipelineTest):
    def test_a_test_file_without_an_entry_fails_the_run(self):
        for name in ("tests/e2e/test_new.py", "src/new/a/b_test.cc", "src/new/b_fuzz.cc",
                     "tests/sim/new.toml"):
            with self.subTest(name):
                path = self.write(name, "")
                self.declare("[required.sample.a]")
                self.script("test", "--all", code=2)
                self.assertIn(f"no job runs {name}", self.output)
                self.declare(f'[required.sample.a]\nfiles = ["{name}"]')
                self.script("test", "--all")
                path.unlink()

    def test_mistakes_are_named(self):
        for entry, message in {
            "[requried.sample.a]": "unknown table `requried`",
            "[required.other.a]": "has no table [kinds.other]",
            "[required.sample.a]\n[soak.sample.a]": "one table in one tier",
            "[required.sample.a]\ncost = 1": "`cost` is unknown",
            "[required.sample.a]\nenv = { A = 1 }": "`env` must be a table of strings",
            "[required.sample.a]\npaths = 'src'": "`paths` must be a list",
            "[required.sample.a]\npaths = ['gone']": "the path gone does not exist",
            "[required.sample.a]\nfiles = ['gone.py']": "test files do not exist",
            "[required.sample.a]\nneeds = ['build']": "not a step",
            "[required.sample.a]\nleaves = { x = 'sample/b' }": "not another job",
            "[required.sample.a": "Expected",
        }.items():
            with self.subTest(entry):
                self.declare(entry)
                self.script("test", "--all", code=2)
                self.assertIn(message, self.output)
                self.assertEqual(self.names(), [])

    def test_a_job_is_selected_by_its_file_and_a_typo_gets_a_suggestion(self):
        path = self.write("tests/e2e/test_heal.py", "")
        self.declare('[required.sample.other]\n[soak.sample.heal]\nfiles = ["tests/e2e/*.py"]')
        for word in (str(path), "./tests/e2e/test_heal.py", "test_heal.py", "*/heal", "soak"):
            self.script("test", word)
            self.assertEqual(self.names(), ["heal"], word)
        for word in ("heal", "sample/hael"):
            self.script("test", word, code=2)
            self.assertIn("Did you mean sample/heal", self.output)


class Scheduling(PipelineTest):
    TIERS = """
        [required.sample.first]
        [extended.sample.second]
        [extended.sample.long]
        [soak.sample.third]
    """

    def test_extended_jobs_run_if_they_fit_and_the_others_are_named(self):
        self.declare(self.TIERS, long=3600)
        self.script("test", "--minutes", "30")
        self.assertEqual(self.ran(), [("first", "1"), ("second", "1")])
        self.assertIn("not run (out of time):\n  sample/long\n", self.output)

    def test_the_deadline_does_not_apply_to_required_jobs(self):
        self.declare(self.TIERS, long=3600)
        self.script("test", "--minutes", "0.00001")
        self.assertEqual(self.names(), ["first"])

    def test_an_extended_failure_fails_the_run_and_its_output_is_repeated(self):
        self.declare("[extended.sample.a]\ncommand = 'seq 1000; echo finding; exit 1'")
        self.script("test", "--minutes", "30", code=1)
        self.assertIn("\n1000\nfinding\n", self.output)
        self.assertNotIn("\n800\n", self.output)

    def test_passed_unit_tests_do_not_displace_a_failure_from_the_summary(self):
        self.write("log", "[ RUN      ] A.a\nfinding\n[  FAILED  ] A.a\n"
                   + "[ RUN      ] A.b\nnoise\n[       OK ] A.b\n" * 200)
        self.declare("[required.sample.a]\ncommand = 'cat log; exit 1'")
        self.script("test", "--all", code=1)
        self.assertIn("\nfinding\n", self.output)
        self.assertNotIn("noise", self.output)

    def test_the_deadline_stops_a_build_but_does_not_hide_a_failure(self):
        self.declare("""
            [steps]
            build = { lane = "compiler", command = "sleep 1000" }
            [extended.sample]
            a = { needs = ["build"] }
            b = { command = "sleep 16; exit 1" }
        """)
        self.script("test", "--minutes", "0.25", code=1)
        self.assertIn("not run (out of time):\n  sample/a\n", self.output)

    def test_a_failed_step_fails_the_run_and_only_its_jobs_are_omitted(self):
        self.declare("""
            [steps]
            build = { lane = "compiler", command = "nice >>build/nice; {subject}" }
            [required.sample]
            a = { needs = ["build/false"] }
            b = { needs = ["build/true"] }
            c = { needs = ["build/true"] }
        """)
        self.script("test", "--all", code=1)
        self.assertCountEqual(self.names(), ["b", "c"])
        self.assertIn("not run (build/false failed):\n  sample/a\n", self.output)
        self.assertRegex((self.root / "build/nice").read_text(), r"\A(1[4-9]\n){2}\Z")

    def test_short_unit_tests_compile_in_one_step(self):
        self.declare("""
            [steps]
            build = { lane = "compiler", command = "echo {subject} >>build/ran" }
            [kinds.unit]
            command = "true"
            paths = ["tests/jobs.toml"]
            needs = ["build/{subject}"]
            [required.unit]
            a = {}
            b = {}
            long = {}
        """, long=100)
        self.script("test", "--all")
        self.assertEqual(self.ran(), [("long",), ("a", "b")])

    def test_a_job_that_runs_alone_overlaps_no_other(self):
        self.declare("".join(f"""
            [required.sample.{name}]
            command = "echo {name} 1 >>build/ran; sleep 0.3; echo {name} 2 >>build/ran"
            alone = {str(name == "b").lower()}
        """ for name in "abc"))
        self.script("test", "--all")
        self.assertEqual("".join(self.names()), "aabbcc")

    def test_jobs_in_virtual_time_have_a_low_priority_and_one_core_each(self):
        self.declare("""
            [required.sample.waiting]
            command = "until [ -e build/b ]; do sleep 0.1; done"
        """ + "".join(f"""
            [required.sample.{name}]
            command = "(echo {name} $(nice); sleep 0.3; echo {name}) >>build/ran; >build/{name}"
            virtual_time = true
        """ for name in "ab"))
        one_core = ("taskset", "--cpu-list", str(min(os.sched_getaffinity(0))))
        self.write("tests/times.txt", "sample/waiting 100 100\nsample/a 2 2\nsample/b 1 1\n")
        self.finish(self.start("test", "--all", prefix=one_core), 0)
        self.assertEqual(self.ran(), [("a", "19"), ("a",), ("b", "19"), ("b",)])

    def test_a_detached_server_is_ended_and_its_cpu_time_counts(self):
        self.write("server.py", "import os, time\nwhile time.process_time() < 1.1: pass\n"
                   "open('pid', 'w').write(str(os.getpid()))\ntime.sleep(1000)")
        self.declare("[required.sample.a]\n"
                     "command = 'setsid -f python3 server.py; until [ -s pid ]; do sleep 1; done'")
        self.script("test", "--all")
        self.assertFalse(pathlib.Path("/proc", (self.root / "pid").read_text()).exists())
        self.assertRegex(self.output, r"sample/a .*CPU +[2-9] s")

    def test_jobs_do_not_see_programs_on_the_path_of_the_caller(self):
        for name in ("private-client", "micromamba"):
            self.write(f"bin/{name}", "#!/bin/sh").chmod(0o755)
        self.environment["PATH"] = f"{self.root}/bin:{os.environ['PATH']}"
        self.declare("[required.sample.a]\ncommand = 'micromamba; ! command -v private-client'")
        self.script("test", "--all")

    def test_jobs_get_the_languages_of_the_caller_but_debians_python(self):
        for name in ("node", "go", "java", "python3"):
            self.write(f"bin/{name}", "#!/bin/sh\necho newer").chmod(0o755)
        self.environment["PATH"] = f"{self.root}/bin:{os.environ['PATH']}"
        self.environment.pop("DEFAULT_PYTHON", None)
        command = ("for each in node go java $DEFAULT_PYTHON; do test $($each) = newer; done; "
                   "test $(command -v python3) = /usr/bin/python3")
        self.declare(f"[required.sample.a]\ncommand = '{command}'")
        self.script("test", "--all")

    def test_repeat_runs_a_job_again_after_one_round_without_load(self):
        self.declare(self.TIERS, long=3600)
        self.script("test", "--repeat", "2", "sample/second")
        self.assertEqual(self.names(), ["second"] * 3)


class BasicTier(PipelineTest):
    def setUp(self):
        super().setUp()
        self.root.chmod(0o755)
        self.write("build/ran", "").chmod(0o666)
        (self.root / "build").chmod(0o777)

    def test_by_default_only_the_basic_tier_runs(self):
        self.declare(Scheduling.TIERS + "[basic.sample.zero]", long=3600)
        self.script("test")
        self.assertEqual(self.ran(), [("zero", "1")])
        self.assertRegex(self.output, r"\n1 passed, 0 failed, 0 skipped\n.*adds 1 required.*\n\Z")
        self.write("build/ran", "").chmod(0o666)
        self.script("test", "--all")
        self.assertCountEqual(self.names(), ["zero", "first", "second"])

    def test_its_jobs_have_no_privileges_and_no_settings_of_the_user(self):
        self.environment |= {"https_proxy": "x", "AWS_PROFILE": "x"}
        self.declare("""
            [basic.sample.a]
            command = 'touch ~/a; test -z "$https_proxy$AWS_PROFILE"; ! unshare --net true'
        """)
        for mode in (0o755, 0o700):
            self.root.chmod(mode)
            self.script("test", "--all")
            self.assertTrue((self.root / "build/jobs/test/sample/a/a").exists())

    def test_all_targets_compile_in_one_step_before_the_first_job(self):
        self.declare("""
            [steps]
            build = { lane = "compiler", command = "sleep 1; echo {subject} >>build/ran" }
            [basic.sample]
            a = { needs = ["build/x"] }
            b = { needs = ["build/y"] }
            c = {}
        """)
        self.script("test")
        first, *jobs = self.ran()
        self.assertEqual((first, len(jobs)), (("x", "y"), 3))

    def test_an_installer_can_ask_an_ordinary_user_for_a_password(self):
        self.declare("""
            [steps.install]
            lane = "installer"
            command = "test -s build/ran || head -n 1 /dev/tty >build/ran"
            [basic.sample]
            a = { needs = ["install"] }
        """)
        shutil.copytree(harness.ROOT / "tools/ci", self.root / "ci")  # The checkout may be private.
        self.root.chmod(0o755)
        keyboard, terminal = (self.enterContext(open(end, "wb", 0)) for end in os.openpty())
        keyboard.write(b"my password\n")
        on_terminal = "sh", "-c", 'setsid --wait --ctty "$@" <"$0"', os.ttyname(terminal.fileno())
        self.finish(self.start("test", prefix=(*on_terminal, *privileges.AS_NOBODY)), 0)
        self.assertEqual(self.ran(), [("my", "password"), ("a", "1")])

    def test_it_runs_outside_a_git_repository(self):
        shutil.rmtree(self.root / ".git")
        self.declare("[basic.sample.a]")
        self.script("test")

    def test_all_names_missing_privileges_before_it_starts_anything(self):
        self.declare("[basic.sample.a]")
        self.finish(self.start("test", "--all", prefix=privileges.WITHOUT_CAPABILITIES), 2)
        self.assertIn("needs network namespaces, mounts", self.output)
        self.assertEqual(self.ran(), [])


class Stalls(PipelineTest):
    def test_a_server_of_the_job_is_suspended_and_resumed(self):
        self.write("server", "trap exit CONT; while :; do sleep 0.1; done")
        self.declare("[required.sample.a]\ncommand = 'exec -a predastore bash server'")
        stranger = self.enterContext(
            subprocess.Popen(["predastore", "server"], executable="bash", cwd=self.root))
        self.addCleanup(stranger.kill)
        self.script("test", "--stalls", "sample/a")
        self.assertIsNone(stranger.poll())

    def test_a_server_that_the_test_pauses_during_a_stall_stays_paused(self):
        server = self.enterContext(subprocess.Popen(["sleep", "1000"]))
        self.addCleanup(server.kill)

        def pause(_):
            os.waitpid(server.pid, os.WUNTRACED)
            os.kill(server.pid, signal.SIGSTOP)

        with unittest.mock.patch("time.sleep", pause):
            stalls.stall(server.pid)
        self.assertEqual(stalls.process_status(server.pid)["State"], "T (stopped)")


class Selection(PipelineTest):
    def setUp(self):
        super().setUp()
        self.declare("[required.sample.always]\n" + "".join(
            f"[extended.sample.{name}]\nalone = true\npaths = ['{name}']\nfiles = ['{name}/test']\n"
            for name in "abc"), a=3, b=2)
        for name in "abc":
            self.write(f"{name}/test", "")
        self.commit()
        self.git("tag", "passed")
        self.write("tools/lint_base.txt", "# A comment.\npassed\n")

    def test_no_extended_job_runs_without_a_change_to_its_paths(self):
        self.write("ab/file", "")
        self.script("test", "--all")
        self.assertEqual(self.names(), ["always"])
        self.assertNotIn("not run", self.output)

    def test_a_change_counts_after_any_number_of_later_commits(self):
        self.write("b/file", "")
        for _ in range(60):
            self.commit()
        self.write("c/uncommitted", "")
        self.script("test", "--all")
        self.assertEqual(self.names(), ["always", "c", "b"])
        self.script("test", "--all", "--since", "HEAD")
        self.assertEqual(self.names(), ["always", "c"])

    def test_a_job_whose_own_test_changed_precedes_shorter_ones(self):
        self.write("a/test", "changed")
        self.write("b/file", "")
        self.script("test", "--all")
        self.assertEqual(self.names(), ["always", "a", "b"])

    def test_all_jobs_run_if_the_clone_lacks_the_base(self):
        self.write("tools/lint_base.txt", "1" * 40)
        self.script("test", "--all")
        self.assertCountEqual(self.names(), ["always", "a", "b", "c"])
        self.script("test", "--all", "--since", "1" * 40, code=2)

    def test_since_narrows_a_selection(self):
        for program in ("test", "soak"):
            self.script(program, "--since", "passed", "extended")
            self.assertEqual(self.names(), [])
        self.write("b/file", "")
        for program in ("test", "soak"):
            self.script(program, "--since", "passed", "extended")
            self.assertEqual(self.names(), ["b"])

    def test_since_accepts_hours(self):
        self.script("soak", "--since", "25h", "extended")
        self.assertCountEqual(self.names(), ["a", "b", "c"])
        with unittest.mock.patch.dict(os.environ, GIT_COMMITTER_DATE="2020-01-01T00:00:00Z"):
            self.commit()
        self.write("b/file", "")
        self.commit()
        self.script("soak", "--since", "25h", "extended")
        self.assertEqual(self.names(), ["b"])

    def test_the_seeded_jobs_of_all_tiers_can_be_selected(self):
        self.declare("[required.sample]\na = { seeded = true }\nb = {}\n"
                     "[soak.sample]\nc = { seeded = true }")
        self.script("soak", "seeded")
        self.assertCountEqual(self.names(), ["a", "c"])


class Times(PipelineTest):
    def test_only_passed_jobs_are_recorded_and_removed_ones_are_dropped(self):
        self.declare("[required.sample]\nnew = { command = 'sleep 2' }\n"
                     "failing = { command = 'false' }")
        times = self.write("tests/times.txt", "sample/failing 7 5\r\nsample/removed 1 1\n")
        self.script("test", "--all", "--record", code=1)
        self.assertRegex(times.read_text(), r"\A#.*\nsample/failing 7 5\nsample/new \d+ \d+\n\Z")
        self.assertGreater(int(times.read_text().split()[-2]), 2)

    def test_a_damaged_line_is_named(self):
        self.write("tests/times.txt", "sample/a 1 1\n<<<<<<< HEAD\n")
        self.script("test", "--list", code=2)
        self.assertIn("tests/times.txt:2: ", self.output)


class Soak(PipelineTest):
    def test_every_tier_runs_with_a_new_seed_and_is_reported(self):
        self.declare(Scheduling.TIERS, long=3600)
        seeds = set()
        for _ in range(2):
            self.script("soak")
            ran = self.ran()
            self.assertCountEqual([name for name, _ in ran], ["first", "second", "long", "third"])
            seeds.update(seed for _, seed in ran)
        self.assertEqual(len(seeds), 2)
        self.assertRegex(self.output, r"\npassed  sample/third ")

    def test_resume_keeps_the_seed_and_repeats_only_what_did_not_pass(self):
        self.declare(Scheduling.TIERS + "command = 'echo third $TEST_SEED >>build/ran; test -e ok'",
                     long=3600)
        self.script("soak", "--resume", code=2)
        self.script("soak", "--minutes", "30", code=1)
        seed = self.ran()[0][1]
        self.write("ok", "")
        self.script("soak", "--resume", "--minutes", "30", code=3)
        self.assertEqual(self.ran(), [("third", seed)])
        self.script("soak", "--resume", "--list")
        self.assertEqual([line.split()[0] for line in self.output.splitlines()],
                         ["job", "sample/long"])
        self.script("soak", "--resume")
        self.assertEqual(self.ran(), [("long", seed)])
        self.assertIn("4 passed, 0 failed", self.output)

    def test_the_parts_together_run_each_job_once(self):
        self.declare("".join(f"[soak.sample.{name}]\n" for name in "abcd"), a=3)
        for part, names in (("1/2", ["a"]), ("2/2", ["b", "c", "d"])):
            self.script("soak", "--part", part)
            self.assertCountEqual([name for name, _ in self.ran()], names)
        for part in ("0/2", "3/2", "2", "2/6"):
            self.script("soak", "--part", part, code=2)

    def test_other_runs_do_not_discard_the_results_of_a_seed(self):
        self.declare(Scheduling.TIERS, long=3600)
        self.script("soak", "--seed", "5", "--minutes", "30", code=3)
        self.assertIn("scripts/soak --resume --seed 5\n", self.output)
        self.script("soak", "sample/third")
        self.ran()
        self.script("soak", "--seed", "5", "sample/first")
        self.script("soak", "--resume", "--seed", "5")
        self.assertEqual(self.ran(), [("first", "5"), ("long", "5")])

    def test_an_interrupted_run_ends_its_jobs_and_can_resume(self):
        self.declare("""
            [required.sample.a]
            alone = true
            [soak.sample.b]
            command = "[ -e pid ] || { echo $$ >pid; exec sleep 1000; }"
        """)
        process, pid = self.start("soak"), self.root / "pid"
        self.addCleanup(process.kill)
        harness.wait_for("the job runs", lambda: pid.exists() and pid.read_text(), 120)
        for program in ("soak", "test"):
            self.script(program, "sample/a", code=2)
            self.assertIn("is already running in this checkout", self.output)
        process.send_signal(signal.SIGINT)
        self.finish(process, 130)
        self.assertFalse(pathlib.Path("/proc", pid.read_text().strip()).exists())
        self.script("soak", "--resume")
        self.assertEqual(self.names(), ["a"])
        self.assertIn("2 passed, 0 failed", self.output)


if __name__ == "__main__":
    harness.main()
