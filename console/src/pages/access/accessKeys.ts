// IAM lists only a key's id and state. Its description, expiry and limit (the key policy) come from the admin API.
import { api, type Schema } from "../../api/client";
import { ApiError } from "../../api/http";
import { can, currentUser } from "../../api/session";
import { listKeys, type NewKey } from "./iam";

export interface Key {
  id: string;
  /** Undefined for the root user. */
  user: string | undefined;
  isActive: boolean;
  createdMs: number;
  /** Undefined if the session may not read them. An `expiresMs` of 0 is never. */
  details?: {
    description: string;
    expiresMs: number;
    hasLimit: boolean;
    policy?: string;
    isStandby: boolean;
    isCopied: boolean;
    isOwnerDisabled: boolean;
    lastUsedMs?: number;
  };
}

export type KeySettings = Pick<Schema<"CreateKey">, "description" | "user" | "root" | "policy" | "expires_ms">;

/** A key's description, limit and expiry can be set only with an unrestricted root key of the first account. */
export const canCreateLimitedKey = (): boolean => can("predastore:CreateKey");
export const canListAllKeys = (): boolean => can("predastore:ListKeys");

export const isExpired = ({ details }: Key): boolean => Boolean(details?.expiresMs && details.expiresMs <= Date.now());

/** Whether the name has the form that the server generates for the owner of a key. Any user can have such a name. */
export const isKeyUser = (user: string | undefined): boolean => /^key-PS[A-Z0-9]{18}$/.test(user ?? "");

/** The user of the session, as in `Key.user`. */
export const ownUser = (): string | undefined => (currentUser().type === "root" ? undefined : currentUser().name);

function toKey(key: Schema<"Key">): Key {
  const details = {
    description: key.description,
    expiresMs: key.expires_ms ?? 0,
    hasLimit: key.has_policy ?? false,
    policy: key.policy,
    isStandby: key.standby ?? false,
    isCopied: key.copied ?? false,
    isOwnerDisabled: key.owner_disabled ?? false,
    lastUsedMs: key.last_used_ms,
  };
  return { id: key.access_key_id, user: key.user, isActive: key.enabled, createdMs: key.created_ms, details };
}

const newestFirst = (keys: Key[]): Key[] => keys.sort((a, b) => b.createdMs - a.createdMs);

/** The keys of all users of the session's account. */
export async function listAccountKeys(signal?: AbortSignal): Promise<Key[]> {
  const { keys } = await api.get("/v1/keys", { signal });
  const own = currentUser().account_name;
  return newestFirst(keys.filter(({ account = own }) => account === own).map(toKey));
}

/** The generated users whose keys all have a limit. Only they may be left out of a list of users with access. */
export function limitedKeyUsers(keys: Key[] = []): Set<string | undefined> {
  const users = new Set(keys.map(({ user }) => user).filter(isKeyUser));
  for (const { user, details } of keys) if (!details?.hasLimit) users.delete(user);
  return users;
}

export async function listUserKeys(user: string | undefined, signal?: AbortSignal): Promise<Key[]> {
  if (user !== undefined && can("predastore:ListUserKeys")) {
    const path = { account: currentUser().account_id, name: user };
    const { keys } = await api.get("/v1/accounts/{account}/users/{name}/keys", { path, signal });
    return newestFirst(keys.map(toKey));
  }
  if (canListAllKeys()) return (await listAccountKeys(signal)).filter((key) => key.user === user);
  const keys = await listKeys(user, signal);
  return newestFirst(keys.map(({ id, isActive, created }) => ({ id, user, isActive, createdMs: Date.parse(created) })));
}

/** The key's current policy, or "" if it has none. */
export async function fetchLimit({ id, user, details: shown }: Key): Promise<string> {
  const details = (await listUserKeys(user)).find((key) => key.id === id)?.details;
  if (!details || (shown?.hasLimit && !details.policy))
    throw new ApiError(`The key ${id} has been changed or deleted. Reload the page.`, 404);
  return details.policy ?? "";
}

/** The form offers no limit for a key of the root user. */
export const canReadLimit = (key: Key): boolean => key.user !== undefined && key.details?.policy !== undefined;

export interface CreatedKey extends NewKey {
  /** Undefined for a key from IAM, which inherits them from the session's key. */
  settings?: KeySettings;
}

export async function createKeyWith(settings: KeySettings): Promise<CreatedKey> {
  const key = await api.post("/v1/keys", { body: settings });
  return { id: key.access_key_id, secret: key.secret_access_key, settings };
}
