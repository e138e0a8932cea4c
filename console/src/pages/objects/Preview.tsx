// Shows an object in an element that cannot run its scripts in the console's origin.
import { useEffect, useMemo, useState } from "preact/hooks";
import { Empty, Loaded, visibleName } from "../../components";
import { formatBytes } from "../../lib/format";
import { useLoad } from "../../lib/hooks";
import { type ObjectId, type ObjectInfo, downloadUrl } from "../../s3/object";
import { type Content, TEXT_BYTES_MAX, loadContent } from "./previewContent";

export function Preview({ id, info }: { id: ObjectId; info: ObjectInfo }) {
  const content = useLoad((signal) => loadContent(id, info, signal), [id, info.etag]);
  return (
    <Loaded resource={content}>{(loaded) => <Viewer key={info.etag} {...{ id, info }} content={loaded} />}</Loaded>
  );
}

function Viewer({ id, info, content }: { id: ObjectId; info: ObjectInfo; content: Content }) {
  const label = `Preview of ${visibleName(id.key)}`;
  switch (content.kind) {
    case "image":
      return <Picture image={content.blob} label={label} />;
    case "pdf":
      return <Pdf pdf={content.blob} label={label} />;
    case "audio":
    case "video":
      return <Player Element={content.kind} url={downloadUrl(id)} label={label} />;
    case "none":
      return <NoPreview reason={content.reason} />;
    case "text":
      return (
        <>
          <pre class="preview-text" role="group" aria-label="Contents" tabIndex={0}>
            {content.text}
          </pre>
          {content.isPartial && (
            <p class="object-footer hint">
              {content.isDecompressed
                ? "Showing the start of the decompressed text."
                : `Showing the first ${formatBytes(TEXT_BYTES_MAX)} of ${formatBytes(info.size)}.`}
            </p>
          )}
        </>
      );
  }
}

function NoPreview({ reason }: { reason: string }) {
  return (
    <Empty icon="file" title="No preview">
      {reason}
    </Empty>
  );
}

function useBlobUrl(blob: Blob): string {
  const url = useMemo(() => URL.createObjectURL(blob), [blob]);
  useEffect(() => () => URL.revokeObjectURL(url), [url]);
  return url;
}

function Picture({ image, label }: { image: Blob; label: string }) {
  const url = useBlobUrl(image);
  const [isBroken, setBroken] = useState(false);
  if (isBroken) return <NoPreview reason="The browser failed to decode the image." />;
  return (
    <div class="preview-image">
      <img src={url} alt={label} onError={() => setBroken(true)} />
    </div>
  );
}

// The blob's type is always application/pdf, so the browser passes it to its PDF viewer, which has a separate origin,
// and never parses it as HTML. The frame has no `sandbox` attribute, because that disables the viewer.
function Pdf({ pdf, label }: { pdf: Blob; label: string }) {
  return <iframe class="preview-document" src={`${useBlobUrl(pdf)}#navpanes=0`} title={label} />;
}

/** The browser streams the object with range requests. */
function Player({ Element, url, label }: { Element: "audio" | "video"; url: string; label: string }) {
  const [isBroken, setBroken] = useState(false);
  if (isBroken) return <NoPreview reason="The browser cannot play this file. Download it to open it." />;
  return (
    <div class="preview-media">
      <Element src={url} controls preload="metadata" aria-label={label} onError={() => setBroken(true)} />
    </div>
  );
}
