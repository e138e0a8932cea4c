import { useEffect, useState } from "preact/hooks";
import { copyText } from "../lib/clipboard";
import { shellCommand, type Words } from "../lib/shell";
import { Button } from "./Button";
import { toastError } from "./Toast";

export function CopyButton({ text, label = "Copy" }: { text: string; label?: string }) {
  const [copied, setCopied] = useState(false);
  useEffect(() => {
    const timer = copied ? setTimeout(() => setCopied(false), 1500) : undefined;
    return () => clearTimeout(timer);
  }, [copied]);
  const copy = (): void => void copyText(text).then(() => setCopied(true), toastError);
  return (
    <Button variant="ghost" small icon={copied ? "check" : "copy"} label={copied ? "Copied" : label} onClick={copy} />
  );
}

/** Browsers break lines after a hyphen, which would split options such as --with. */
function keepWordsWhole(text: string) {
  return text
    .split(/(\s+)/)
    .map((word) => (word.includes("-") && word.length <= 28 ? <span class="nowrap">{word}</span> : word));
}

/** Text to copy, such as a configuration file or a link. */
export function CodeBlock({ text, title }: { text: string; title?: string }) {
  return (
    <div class="code-block">
      {title && <p class="code-title">{title}</p>}
      <pre>{keepWordsWhole(text)}</pre>
      <CopyButton text={text} label={title ? `Copy: ${title}` : "Copy"} />
    </div>
  );
}

type CommandProps = { title?: string } & ({ words: Words } | { lines: Words[] });

/**
 * A shell command, or several. Each word is quoted. Without a title, the commands do the same as a form, and are
 * collapsed.
 */
export function Command({ title, ...props }: CommandProps) {
  const lines = "words" in props ? [props.words] : props.lines;
  const block = <CodeBlock title={title} text={lines.map(shellCommand).filter(Boolean).join("\n")} />;
  if (title !== undefined) return block;
  return (
    <details class="command">
      <summary>Equivalent command</summary>
      {block}
    </details>
  );
}
