import { sentence } from "../lib/format";
import { markInvisible } from "./Name";

/** A message of the server, as a sentence. The server writes for a terminal, and puts commands in backticks. */
export function Message({ text }: { text: string }) {
  const parts = sentence(text).split(/`([^`]+)`/);
  return (
    <bdi class="name">
      {parts.map((part, index) => (index % 2 ? <code>{markInvisible(part)}</code> : markInvisible(part)))}
    </bdi>
  );
}
