#!/usr/bin/env python3
"""Makes the manual pages and the completions for bash, zsh and fish from what `predastore COMMAND --help` says.

    packaging/manual.py PROGRAM DIRECTORY     writes DIRECTORY/man1/*.1 and DIRECTORY/completion.bash, .zsh and .fish

There is a page for the program, and one for each of its commands with all that is below it.
"""
import pathlib
import re
import shutil
import subprocess
import sys

# By the last word of the title.
SECTIONS = {"Arguments:": "arguments", "Options:": "options", "Commands:": "commands", "commands:": "commands"}
TITLES = ("ENVIRONMENT\n", "EXAMPLES\n", "SEE ALSO\n")


class Command:
    """One command as its help describes it, and the commands below it."""

    def __init__(self, program, words=(), inherited=()):
        self.words = words
        self.name = " ".join(("predastore", *words))
        request = [*words, "--help"] if words else ["help", "--all"]
        text = subprocess.run([program, *request], capture_output=True, text=True, check=True).stdout
        self.arguments, self.options, commands = [], [], []
        entries = {"arguments": self.arguments, "options": self.options, "commands": commands}
        self.about, usage, rest = text.split("\n", 2)
        if not usage.startswith("Usage: "):
            raise ValueError(f"{self.name} --help has no usage in its second line")
        self.usage = usage.removeprefix("Usage: ")
        paragraphs = re.split(r"\n{2,}", rest.strip("\n"))
        while paragraphs and (section := SECTIONS.get(paragraphs[0].split("\n")[0].rpartition(" ")[2])):
            entries[section].extend(entries_of(paragraphs.pop(0).split("\n")[1:]))
        # A command without notes of its own has those of the command above it.
        self.notes = [] if paragraphs == list(inherited) else paragraphs
        self.commands = [Command(program, (*words, names.partition(",")[0]), paragraphs) for names, _ in commands]

    def all(self):
        yield self
        for command in self.commands:
            yield from command.all()


def entries_of(lines):
    """[(term, what it means)]: two columns, of which a long term has a line of its own."""
    found = []
    for line in lines:
        match = re.match(r"  (\S.*?)(?:  +(.*))?$", line)
        if match:
            found.append((match[1], match[2] or ""))
        else:
            term, meaning = found.pop()
            found.append((term, f"{meaning} {line.strip()}".strip()))
    return found


# ---- manual pages

def roff(text):
    text = text.replace("\\", "\\e").replace("-", "\\-")
    return re.sub(r"(?m)^(?=[.'])", r"\\&", text)


def terms(title, entries):
    entries = [(term, meaning) for term, meaning in entries if not term.startswith("-h,")]
    lines = [title] if entries else []
    for term, meaning in entries:
        lines += [".TP", f".B {roff(term)}", roff(meaning)]
    return lines


def text(command):
    return [line for paragraph in command.notes if not paragraph.startswith(TITLES) for line in (".PP", roff(paragraph))]


def examples(command, is_below):
    """What stands at the end: examples, and other commands."""
    lines = []
    for paragraph in command.notes:
        if paragraph.startswith(TITLES):
            title, body = paragraph.split("\n", 1)
            lines += [".PP", f".B {title.capitalize()}"] if is_below else [f".SH {title}"]
            lines += [".PP", ".nf", roff(body), ".fi"]
    return lines


def below(command):
    lines = []
    for child in command.commands:
        lines += [f'.SS "{roff(child.usage)}"', roff(child.about), *text(child)]
        lines += terms(".PP", child.arguments + child.options) + examples(child, True) + below(child)
    return lines


def page(command, version):
    title = "-".join(("predastore", *command.words))
    about = command.about.removeprefix("Predastore: ").rstrip(".")
    lines = [f'.TH {title.upper()} 1 "" "{version}" "User Commands"', ".SH NAME", f"{title} \\- {roff(about)}",
             ".SH SYNOPSIS", f".B {roff(command.usage)}"]
    lines += [".SH DESCRIPTION", *text(command)[1:]] if text(command) else []
    lines += terms(".SH ARGUMENTS", command.arguments) + terms(".SH OPTIONS", command.options)
    if command.words:
        lines += [".SH COMMANDS", *below(command)] if command.commands else []
    else:
        lines += terms(".SH COMMANDS", [(f"predastore-{child.words[0]}(1)", child.about) for child in command.commands])
    return "\n".join(lines + examples(command, False)) + "\n"


# ---- completion

TABLES = r'''# Completion of predastore for %s, made from its help texts.
_predastore_words() {
  case "$1" in
%s
  esac
}

_predastore_values() {
  case "$1" in
%s
  esac
}

'''

BASH = r'''_predastore() {
  local current=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD-1]} command="" words word i
  for ((i = 1; i < COMP_CWORD; ++i)); do
    word=${COMP_WORDS[i]}
    [[ $word != -* && " $(_predastore_words "$command") " == *" $word "* ]] && command="${command:+$command }$word"
  done
  words=$(_predastore_values "$command $previous")
  if [[ -z $words && $current != -* ]]; then
    # Behind an option stands its value, which is often a file.
    [[ $previous == --* ]] && return
    words=$(_predastore_words "$command" | tr ' ' '\n' | grep -v '^-')
  elif [[ -z $words ]]; then
    words=$(_predastore_words "$command")
  fi
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}
complete -o default -F _predastore predastore
'''


ZSH = r'''_predastore() {
  local command="" word i found previous=${words[CURRENT-1]}
  for ((i = 2; i < CURRENT; ++i)); do
    word=${words[i]}
    [[ $word != -* && " $(_predastore_words "$command") " == *" $word "* ]] && command="${command:+$command }$word"
  done
  found=$(_predastore_values "$command $previous")
  if [[ -n $found ]]; then
    compadd -- ${=found}
  elif [[ ${words[CURRENT]} == -* ]]; then
    compadd -- ${(M)${=$(_predastore_words "$command")}:#-*}
  else
    found=""
    # Behind an option stands its value, which is often a file.
    [[ $previous == --* ]] || found=$(_predastore_words "$command")
    compadd -- ${${=found}:#-*} || _files
  fi
}
_predastore "$@"
'''

FISH = r'''# Completion of predastore for fish, made from its help texts.
function __predastore_is
    set -l command ""
    for word in (commandline -opc)[2..-1]
        set -l longer (string trim -- "$command $word")
        contains -- $longer %s; and set command $longer
    end
    test "$command" = "$argv[1]"
end

'''


def choices_of(term, meaning):
    """What an option takes, if its help lists it."""
    found = re.search(r"(\S+\|\S+)", term) or re.search(r"One of: ((?:\S+, )+\S*\w)", meaning)
    return " ".join(re.split(r"\||, ", found[1])) if found else ""


def shell_tables(root, shell):
    words, values = [], []
    for command in root.all():
        path = " ".join(command.words)
        names = [child.words[-1] for child in command.commands]
        for term, meaning in command.options:
            option = re.search(r"--[a-z0-9-]+", term)[0]
            names.append(option)
            if choices := choices_of(term, meaning):
                values.append(f'    "{path} {option}") echo "{choices}" ;;')
        words.append(f'    "{path}") echo "{" ".join(names)}" ;;')
    return TABLES % (shell, "\n".join(words), "\n".join(values))


def fish_completion(root):
    def quoted(text):  # as fish reads it
        return "'" + text.replace("\\", "\\\\").replace("'", "\\'") + "'"
    lines = []
    for command in root.all():
        begin = f"complete -c predastore -n '__predastore_is \"{' '.join(command.words)}\"'"
        for child in command.commands:
            lines.append(f"{begin} -f -a {child.words[-1]} -d {quoted(child.about)}")
        for term, meaning in command.options:
            option = re.search(r"--([a-z0-9-]+)", term)[1]
            values = choices_of(term, meaning)
            takes = f" -x -a {quoted(values)}" if values else " -r" if re.search(r"--[a-z0-9-]+ [A-Z]", term) else ""
            lines.append(f"{begin} -l {option}{takes} -d {quoted(meaning)}")
    commands = " ".join(quoted(" ".join(command.words)) for command in root.all() if command.words)
    return FISH % commands + "\n".join(lines) + "\n"


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    program, directory = sys.argv[1], pathlib.Path(sys.argv[2])
    version = subprocess.run([program, "version"], capture_output=True, text=True, check=True).stdout.split("\n")[0]
    root = Command(program)
    pages = directory / "man1"
    shutil.rmtree(pages, ignore_errors=True)
    pages.mkdir(parents=True)
    for command in [root, *root.commands]:
        (pages / ("-".join(("predastore", *command.words)) + ".1")).write_text(page(command, version))
    (directory / "completion.bash").write_text(shell_tables(root, "bash") + BASH)
    (directory / "completion.zsh").write_text("#compdef predastore\n" + shell_tables(root, "zsh") + ZSH)
    (directory / "completion.fish").write_text(fish_completion(root))


if __name__ == "__main__":
    main()
