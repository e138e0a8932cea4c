/** Control, format (direction marks, zero-width) and line separator characters. */
export const INVISIBLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u;

function escapeBytes(character: string): string {
  return Array.from(new TextEncoder().encode(character), (byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("");
}

/**
 * Quotes one argument for bash and zsh. Invisible characters are written as `$'\ooo'`, so that the command shows
 * what it does and a terminal does not interpret them when it is pasted.
 */
export function shellQuote(word: string): string {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word)) return word;
  if (!INVISIBLE.test(word)) return `'${word.replaceAll("'", "'\\''")}'`;
  const escaped = Array.from(word, (c) => (INVISIBLE.test(c) || "\\'!".includes(c) ? escapeBytes(c) : c));
  return `$'${escaped.join("")}'`;
}

/** The arguments of a command. `false` and `undefined` are omitted, and nested lists are flattened. */
export type Words = (string | false | undefined | Words)[];

export function shellCommand(words: Words): string {
  return words
    .map((word) => (typeof word === "string" ? shellQuote(word) : word && shellCommand(word)))
    .filter(Boolean)
    .join(" ");
}
