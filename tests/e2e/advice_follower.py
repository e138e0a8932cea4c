"""An operator who knows nothing about Predastore, and does what its messages say.

The follower reads the first problem of `status`, the errors in the journals, and the output of its
own commands. It skips each sentence whose condition the scenario has not declared as true. From
the others it takes the commands, and the acts in `ACTS`.
"""

import contextlib
import dataclasses
import functools
import re
import subprocess
from collections.abc import Callable, Collection, Iterator

import harness
from observe import ELECTION_ERROR, EXIT_UNREACHABLE, wait_for
from service_machines import DATA, Machine, Site

SCREEN_LINES = 40
PROGRAM = r"(?:predastore|systemctl|journalctl|chown|export) "
CONDITION = re.compile(
    r"(?i)(?:only )?if (.+?)[,:](?: |$)|((?:after|for|with|without|to|a node that) .+?)[,:](?: |$)")
# Without such a word before it, a sentence only mentions a command.
IMPERATIVE = re.compile(r"(?i)\b(run|check|revoke)\b")
# These words of a `next` step stand for the command below it.
THE_COMMAND = r"run the command|replace the drive|add it as a drive|^Start the node"
LATER = "when the node runs"
# The words that the follower understands, by the name of its method.
ACTS = {
    "named_command": rf"`{PROGRAM}[^`]*(?<!--help)`",
    "add_option": r"(?:[Aa]dd|pass|repeat (?:this|the) command with) --[\w-]+(?: [A-Z]+\b)?",
    "repeat": r"repeat the command",
    "the_command": THE_COMMAND,
    "service": r"(?<!cannot )\b(?i:start|stop|restart) (?:the service|(?:the|this|one) node)\b",
    "mount_empty_disk": r"[Mm]ount an empty (?:disk|one)",
    "mount_data_disks": r"[Mm]ount (?:its|the) data disks",
    "change_machine": r"on the node where `cluster init` ran|as an operator",
    "wait_for_node": rf"{LATER}|when the node is up",
}
POLLED = re.compile(r"journalctl|predastore status")  # The follower reads these in any case.
READ_ONLY = re.compile(r"predastore \w+ (ls|status|lost|wait)\b")  # Their output is no advice.
REPEATABLE = re.compile(r"systemctl|chown|predastore recover")


class Failed(Exception):
    """A command has failed, so the remaining steps of its text are pointless."""


@dataclasses.dataclass
class Advice:
    """A text that `reader` has shown about `subject`."""

    text: str
    reader: Machine
    subject: Machine
    names_node: bool = False  # Only the facts of that node apply.
    drive: str = DATA
    command: str = ""  # The line below a `next` step.
    source: str = ""  # The command that has printed the text.


def sentences(text: str) -> Iterator[str]:
    """A command on a separate line continues a sentence that ends with a colon."""
    text = re.sub(rf"(?m)^(next: | +)({PROGRAM}.*)", r"\1run `\2`", text)
    text = re.sub(r"(?<=[:`])\n +(?=run `)", " ", text)
    text = re.sub(r"(?m)^(next: .*\w)\n(?=[a-z]+ )", r"\1 ", text)
    for sentence in re.split(r"\n|(?<=\w[\w`)])\. |; (?=otherwise)", text):
        yield re.sub(r"^(next:|to do|step) +", "", sentence.strip())


def first_problem(screen: str) -> dict[str, str]:
    """The lines of the first problem, by their labels. The command has an empty label."""
    block = re.search(r"(?m)^(?:reason|unknown|warning) +(.*)\n((?: .*\n)*)", screen)
    if not block:
        return {}
    return {"reason": block[1]} | dict(re.findall(r"(?m)^  (next|code|) +(\S.*)", block[2]))


class Follower:
    def __init__(self, site: Site, victims: Collection[Machine], facts: Collection[str]) -> None:
        """`facts`: the conditions that are true for the victims, in the words of the advice."""
        self.site, self.victims, self.facts = site, victims, facts
        self.commands: list[str] = []  # Those that have changed something.
        self.screens: list[str] = []
        self.transcript = ""
        self._problem: dict[str, str] = {}
        self._done: set[tuple[str, str]] = set()  # Commands and errors, with their machines.
        self._new_machine: Machine | None = None
        self._new_path = ""

    def look(self) -> str:
        screen = self.site.console.run("predastore status").stdout
        assert len(screen.splitlines()) <= SCREEN_LINES, f"more than a screen:\n{screen}"
        self.screens.append(screen)
        return screen

    def follow_until(self, is_done: Callable[[str], object], screen: str) -> str:
        """Starts with this output of `status`, and returns the one that satisfies `is_done`."""
        screens = [screen]

        def step() -> str:
            current = screens.pop() if screens else self.look()
            if not is_done(current) and not self._follow_status(current):
                self._follow_journals()
            return current

        return wait_for("the advice leads to its goal", step, until=is_done)

    # ---- sources of advice ----

    def _follow_status(self, screen: str) -> bool:
        """Acts once on a problem, until another one takes the first place."""
        console = self.site.console
        is_error = not screen.startswith("cluster ")
        problem = {"reason": "", "next": screen} if is_error else first_problem(screen)
        if "next" not in problem or problem == self._problem:
            return False
        self._problem = problem
        self._note(screen)
        named = re.search(r"\bn\d+\b", f"{problem['next']} {problem.get('')} {problem['reason']}")
        drive = re.match(r"drive (/mnt/\w+)", problem["reason"])
        self._follow(Advice(problem["next"], console,
                            self.site.machines[named[0]] if named else console, bool(named),
                            drive[1] if drive else DATA, problem.get("", "")))
        return True

    def _follow_journals(self) -> None:
        for machine in [each for each in self.site.machines.values() if each.is_on]:
            for error in machine.service.errors():
                advice = Advice(error, machine, machine)
                if (machine.name, error) not in self._done and self._plan(advice):
                    self._done.add((machine.name, error))
                    self._note(f"journal of {machine.name}: {error}")
                    self._follow(advice)
                    return

    def _follow(self, advice: Advice) -> None:
        with contextlib.suppress(Failed):
            for step in self._plan(advice):
                step()

    # ---- reading ----

    def _applicable(self, advice: Advice) -> list[str]:
        """The sentences to act on, without their conditions."""
        chosen: list[str] = []
        was_true = False
        for sentence in sentences(advice.text):
            if sentence.lower().startswith("otherwise"):
                if was_true:
                    continue
            elif condition := CONDITION.match(sentence):
                was_true = self._is_true(condition[1] or condition[2], advice)
                if not was_true:
                    continue
                sentence = sentence[condition.end():]
            chosen.append(sentence)
        return sorted(chosen, key=lambda each: each.startswith(LATER) - each.startswith("first "))

    def _is_true(self, condition: str, advice: Advice) -> bool:
        if condition == "To proceed":
            return True
        if re.match(r"the disk\b", condition):  # The status can lag behind an exchange.
            disk = advice.subject.disks.get(advice.drive)
            return condition in self.facts and disk is not None and disk.is_broken
        return condition in self.facts and (advice.subject in self.victims or not advice.names_node)

    def _plan(self, advice: Advice) -> list[Callable[[], object]]:
        pattern = "|".join(f"(?P<{name}>{words})" for name, words in ACTS.items())
        steps: list[Callable[[], object]] = []
        for sentence in self._applicable(advice):
            for found in re.finditer(pattern, sentence):
                is_command = found.lastgroup == "named_command"
                if is_command and not IMPERATIVE.search(sentence[:found.start()]):
                    continue
                place = re.split(r"[,.]| and ", sentence[found.end():])[0]
                act = getattr(self, f"_{found.lastgroup}")
                steps.append(functools.partial(act, advice, found[0], place))
        if advice.command and not re.search(THE_COMMAND, advice.text):
            steps.append(functools.partial(self._the_command, advice, "", ""))
        return steps

    # ---- acts. `place` is the rest of the clause, such as " on the new machine" ----

    def _named_command(self, advice: Advice, words: str, place: str) -> None:
        self._run(self._machine_for(advice, words.strip("`"), place), words.strip("`"), advice)

    def _the_command(self, advice: Advice, words: str, place: str) -> None:
        if advice.command:
            self._named_command(advice, advice.command, place)
        elif words == "Start the node":
            self._service(advice, words, place)

    def _add_option(self, advice: Advice, words: str, _: str) -> None:
        option = words[words.index("--"):]
        is_open = advice.source and not self._has_succeeded(advice.reader, advice.source)
        if is_open and option.split()[0] not in advice.source:
            self._run(advice.reader, f"{advice.source} {option}", advice)

    def _repeat(self, advice: Advice, *_: str) -> None:
        self._run(advice.reader, advice.source, advice)

    def _service(self, advice: Advice, words: str, _: str) -> None:
        self._run(advice.subject, f"systemctl {words.split()[0].lower()} predastore", advice)

    def _mount_empty_disk(self, advice: Advice, _: str, place: str) -> None:
        machine, point = advice.subject, advice.drive
        if "on the machine of" in place:
            point = self._new_path = f"/mnt/new{len(machine.disks)}"
        else:
            assert machine.disks[point].is_broken, f"the advice discards an intact disk: {advice}"
        self._note(f"{machine.name}: (an empty disk is mounted at {point})")
        machine.mount(point, self.site.new_disk())

    def _mount_data_disks(self, advice: Advice, *_: str) -> None:
        self._note(f"{advice.subject.name}: (the data disks are mounted)")
        advice.subject.mount_data_disks()

    def _change_machine(self, advice: Advice, *_: str) -> None:
        advice.reader = self.site.console

    def _wait_for_node(self, advice: Advice, *_: str) -> None:
        self.site.wait_for_probe(advice.subject.number, "ready")

    # ---- commands ----

    def _machine_for(self, advice: Advice, command: str, place: str) -> Machine:
        if "on the new machine" in place:
            return self._provide_machine()
        if "on a remaining machine" in place:
            return self.site.console
        is_there = re.search(r"\bthere\b|on (its|the) machine", place)
        return advice.subject if is_there or not command.startswith("predastore") else advice.reader

    def _provide_machine(self) -> Machine:
        if self._new_machine is None:
            self._new_machine = self.site.new_machine()
            self._new_machine.mount(DATA, self.site.new_disk())
        return self._new_machine

    def _fill_in(self, command: str, machine: Machine) -> str:
        values = {
            "--secret-file FILE": lambda: f"--secret-file {self.site.shared}/secret",
            "FILE": lambda: f"{self.site.shared}/file",
            "DIR": lambda: f"{machine.directory}/directory",
            "DRIVE...": lambda: " ".join(machine.disks),
            "NEW_PATH": lambda: self._new_path,
            "NEW_NODE": lambda: self._provide_machine().name,
            "ADDRESS": lambda: self._provide_machine().address,
        }
        placeholder = r"--secret-file FILE|(?<= )[A-Z_]{2,}(?:\.\.\.)?(?= |$)"
        return re.sub(placeholder, lambda found: values[found[0]](), command)

    def _run(self, machine: Machine, command: str, advice: Advice) -> None:
        if not machine.is_on or POLLED.match(command):
            return
        if command.startswith("systemctl start") and machine.service.is_running:
            return  # A loaded node can seem to be down.
        command = self._fill_in(command, machine)
        if command.startswith("export "):
            self._note(f"{machine.name}# {command}")
            machine.variables.update([command.split()[1].split("=")])
            return
        if self._has_succeeded(machine, command):  # Two texts have named it.
            return
        done = wait_for(f"a leader serves `{command}`", lambda: machine.run(command),
                        until=lambda done: not self._is_election(machine, done))
        self._note(f"{machine.name}# {command}\n{done.stdout}")
        if READ_ONLY.match(command):
            return
        self.commands.append(command)
        if done.returncode == 0 and not REPEATABLE.match(command):
            self._done.add((machine.name, command))
        subject = advice.subject if "--node " in command else machine
        self._follow(Advice(done.stdout, machine, subject, source=command))
        if done.returncode != 0 and not self._has_succeeded(machine, command):
            raise Failed

    def _has_succeeded(self, machine: Machine, command: str) -> bool:
        """Possibly with further options."""
        return any(name == machine.name and each.startswith(command) for name, each in self._done)

    def _is_election(self, machine: Machine, done: subprocess.CompletedProcess[str]) -> bool:
        """A loaded test machine causes elections at any time."""
        if done.returncode == EXIT_UNREACHABLE:
            return machine.service.is_running and "Connection refused" not in done.stdout
        return done.returncode != 0 and bool(ELECTION_ERROR.search(done.stdout))

    def _note(self, text: str) -> None:
        harness.log(text)
        self.transcript += text + "\n"
