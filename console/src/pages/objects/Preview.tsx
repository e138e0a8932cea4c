// Shows an object as a raster image or as plain text. Its first bytes decide, never its stored type, so that
// HTML and SVG appear as their source.
import { useEffect, useMemo, useState } from "preact/hooks";
import { Empty, Loaded, visibleName } from "../../components";
import { formatBytes } from "../../lib/format";
import { useLoad } from "../../lib/hooks";
import { type ObjectId, type ObjectInfo, readStart } from "../../s3/object";

const TEXT_BYTES_MAX = 256 * 1024;
const IMAGE_BYTES_MAX = 20 * 1024 * 1024;

/** The type, and the bytes that identify it at an offset. */
const SIGNATURES: [type: string, offset: number, bytes: string][] = [
  ["image/png", 0, "\x89PNG\r\n\x1a\n"],
  ["image/jpeg", 0, "\xff\xd8\xff"],
  ["image/gif", 0, "GIF87a"],
  ["image/gif", 0, "GIF89a"],
  ["image/webp", 8, "WEBPVP8"],
  ["image/avif", 4, "ftypavif"],
];

type Content = { image: Blob } | { text: string } | { reason: string };

async function loadContent(id: ObjectId, size: number, signal: AbortSignal): Promise<Content> {
  if (size === 0) return { reason: "The object is empty." };
  const start = await readStart(id, TEXT_BYTES_MAX, signal);
  const head = String.fromCharCode(...start.subarray(0, 16));
  const [type] = SIGNATURES.find(([, offset, bytes]) => head.startsWith(bytes, offset)) ?? [];
  if (type) {
    if (size > IMAGE_BYTES_MAX)
      return { reason: `The image is larger than ${formatBytes(IMAGE_BYTES_MAX)}. Download it to view it.` };
    return { image: new Blob([size > start.length ? await readStart(id, size, signal) : start], { type }) };
  }
  // With `stream`, a character that the limit cuts in two is dropped.
  const text = new TextDecoder().decode(start, { stream: size > start.length });
  const isBinary = text.includes("\0") || text.split("\ufffd").length - 1 > text.length / 10;
  return isBinary ? { reason: "The object is neither text nor a supported image. Download it to view it." } : { text };
}

export function Preview({ id, info }: { id: ObjectId; info: ObjectInfo }) {
  const content = useLoad((signal) => loadContent(id, info.size, signal), [id, info.etag]);
  return (
    <Loaded resource={content}>
      {(loaded) =>
        "image" in loaded ? (
          <Picture key={info.etag} image={loaded.image} name={visibleName(id.key)} />
        ) : "text" in loaded ? (
          <>
            <pre class="preview-text" role="group" aria-label="Contents" tabIndex={0}>
              {loaded.text}
            </pre>
            {info.size > TEXT_BYTES_MAX && (
              <p class="object-footer hint">
                Showing the first {formatBytes(TEXT_BYTES_MAX)} of {formatBytes(info.size)}.
              </p>
            )}
          </>
        ) : (
          <NoPreview reason={loaded.reason} />
        )
      }
    </Loaded>
  );
}

function NoPreview({ reason }: { reason: string }) {
  return (
    <Empty icon="file" title="No preview">
      {reason}
    </Empty>
  );
}

function Picture({ image, name }: { image: Blob; name: string }) {
  const url = useMemo(() => URL.createObjectURL(image), [image]);
  useEffect(() => () => URL.revokeObjectURL(url), [url]);
  const [isBroken, setBroken] = useState(false);
  if (isBroken) return <NoPreview reason="The browser failed to decode the image." />;
  return (
    <div class="preview-image">
      <img src={url} alt={`Preview of ${name}`} onError={() => setBroken(true)} />
    </div>
  );
}
