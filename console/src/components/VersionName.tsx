import { Name } from "./Name";

/** An object key, above its version id if it has one. */
export function VersionName({ of: { key, version_id: version } }: { of: { key: string; version_id: string } }) {
  return (
    <>
      <Name value={key} />
      {version && version !== "null" && (
        <p class="hint">
          Version <Name value={version} />
        </p>
      )}
    </>
  );
}
