import { api } from "../../api/client";
import { type Resource, useLoad } from "../../lib/hooks";

/** Whether the server allows an action, such as `s3:PutObject`. The page never evaluates a policy itself. */
export type Can = (action: string) => boolean;

/** Offers nothing, while the permissions are loading. */
export const CANNOT: Can = () => false;

/** `key` is an object, or a folder for the objects in it. */
export function usePermissions(bucket: string, key = ""): Resource<Can> {
  return useLoad(
    async (signal) => {
      const { actions } = await api.post("/v1/permissions", { body: { bucket, key }, signal });
      return (action: string) => actions.includes(action);
    },
    [bucket, key],
  );
}
