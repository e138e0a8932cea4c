import { currentUser } from "../api/session";
import { Notice } from "./States";

const LOOPBACK = /^https?:\/\/(localhost|127(\.\d+){3}|\[::1\])(:\d+)?\/?$/;

/** Accompanies an S3 address that the user copies, if other machines may not reach that address. */
export function EndpointNote() {
  const { s3_url: url } = currentUser();
  const isLoopback = LOOPBACK.test(url);
  // A page on loopback may come through a tunnel, from where the node's own address can be unreachable.
  if (!isLoopback && !LOOPBACK.test(location.origin)) return null;
  return (
    <Notice>
      <code>{url}</code>{" "}
      {isLoopback
        ? "works only on the server's machine, or where its S3 port is forwarded"
        : "is the address that the server advertises"}
      . If clients use another address, set <code>s3.url</code> in the server's configuration.
    </Notice>
  );
}
