// See docs/internals/console.md for the session routes.
import { Store } from "../lib/store";
import type { Schema } from "./client";
import { csrfToken, sendJson, sessionExpired } from "./http";

export type Session = Schema<"Session">;
export type User = Schema<"SessionUser">;

export const session = new Store<Session | undefined>(undefined);
let lastUser: User | undefined;
let refreshesStarted = 0;
let refreshAdopted = 0;

function adopt(next: Session): void {
  if (next.user) lastUser = next.user;
  csrfToken.set(next.user?.csrf_token ?? "");
  sessionExpired.set(!next.user && session.get()?.user !== undefined);
  session.set(next);
}

/** The signed-in user. Work that outlives the session, such as an upload, still gets the last one. */
export function currentUser(): User {
  if (!lastUser) throw new Error("No user is signed in.");
  return lastUser;
}

/** Whether to offer an action that needs no bucket. The server authorizes each request regardless. */
export function can(action: string): boolean {
  return session.get()?.user?.actions.includes(action) ?? false;
}

export async function refreshSession(signal?: AbortSignal): Promise<void> {
  const number = ++refreshesStarted;
  const next = await sendJson<Session>("GET", "session", undefined, signal);
  // A slow response must not undo a sign-in that has finished meanwhile.
  if (number < refreshAdopted) return;
  refreshAdopted = number;
  adopt(next);
}

/** Reads the session back, to detect a browser or proxy that dropped the cookie. */
async function confirmSignIn(): Promise<void> {
  await refreshSession();
  if (!session.get()?.user) {
    throw new Error(
      "The browser did not store the session cookie. Allow cookies for this site, and check that console.url matches its address.",
    );
  }
}

export async function signIn(credentials: Schema<"SignIn">): Promise<void> {
  await sendJson("POST", "session", credentials);
  await confirmSignIn();
}

export async function signOut(): Promise<void> {
  await sendJson("DELETE", "session");
  // Loading the page again discards everything that the user has seen.
  location.replace(location.pathname);
}

const PENDING_KEY = "predastore.sign-in";

interface PendingSignIn {
  provider: string;
  hash: string;
}

export async function startSingleSignOn(provider: string, role?: string): Promise<void> {
  const request: Schema<"StartOidc"> = { provider, role, redirect_uri: location.origin + location.pathname };
  const { url } = await sendJson<Schema<"OidcRedirect">>("POST", "session/oidc/start", request);
  sessionStorage.setItem(PENDING_KEY, JSON.stringify({ provider, hash: location.hash } satisfies PendingSignIn));
  location.assign(url);
}

export interface RoleChoice {
  provider: string;
  roles: string[];
}

/** Completes a sign-in if the identity provider has just redirected to this page. */
export async function finishSingleSignOn(): Promise<RoleChoice | null> {
  const query = new URLSearchParams(location.search);
  const [code, state, error] = [query.get("code"), query.get("state"), query.get("error")];
  if (error === null && (code === null || state === null)) return null;
  const pending = JSON.parse(sessionStorage.getItem(PENDING_KEY) ?? "null") as PendingSignIn | null;
  sessionStorage.removeItem(PENDING_KEY);
  history.replaceState(null, "", location.pathname + (pending?.hash ?? ""));
  dispatchEvent(new HashChangeEvent("hashchange"));
  // Otherwise any link could put its own text on the sign-in page.
  if (!pending) throw new Error("The sign-in was not started in this tab. Sign in again.");
  if (error !== null)
    throw new Error(`The identity provider denied the sign-in: ${query.get("error_description") ?? error}`);
  const { user, roles } = await sendJson<Session>("POST", "session/oidc/finish", { code, state });
  if (!user) return { provider: pending.provider, roles };
  await confirmSignIn();
  return null;
}
