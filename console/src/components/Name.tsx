import { INVISIBLE } from "../lib/shell";

const MARKED = new RegExp(`(${INVISIBLE.source}|^ +| +$)`, "u");

function mark(text: string): string {
  if (text.startsWith(" ")) return "␣".repeat(text.length);
  return `⟨U+${(text.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0")}⟩`;
}

/** The text that `Name` shows, for labels, titles and options, which cannot contain elements. */
export function visibleName(value: string): string {
  return value
    .split(MARKED)
    .map((part, index) => (index % 2 ? mark(part) : part))
    .join("");
}

/**
 * Shows text that a user chose. Invisible characters and outer spaces are marked, so that one name cannot pose as
 * another, and its writing direction does not affect the text around it.
 */
export function Name({ value }: { value: string }) {
  return (
    <bdi class="name">
      {value.split(MARKED).map((part, index) => (index % 2 ? <span class="name-mark">{mark(part)}</span> : part))}
    </bdi>
  );
}
