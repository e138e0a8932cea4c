// Selects the viewer of an object. Its first bytes decide, never its stored type, so that HTML and SVG appear as
// their source.
import { formatBytes } from "../../lib/format";
import { type ObjectId, type ObjectInfo, readStart } from "../../s3/object";

export const TEXT_BYTES_MAX = 256 * 1024;
/** Images and PDF documents are held in memory. */
const BLOB_BYTES_MAX = 20 * 1024 * 1024;
/** Deflate expands its input about 1,000 times at most. */
const COMPRESSED_SLICE_BYTES = 4096;

export type Content =
  | { kind: "image" | "pdf"; blob: Blob }
  | { kind: "audio" | "video" }
  | { kind: "text"; text: string; isPartial: boolean; isDecompressed: boolean }
  | { kind: "none"; reason: string };

type Bytes = Uint8Array<ArrayBuffer>;

/** A type, and the bytes that identify it at an offset. */
type Signature<Type> = [type: Type, offset: number, ...alternatives: string[]];

const BLOB_TYPES: Signature<string>[] = [
  ["image/png", 0, "\x89PNG\r\n\x1a\n"],
  ["image/jpeg", 0, "\xff\xd8\xff"],
  ["image/gif", 0, "GIF87a", "GIF89a"],
  ["image/webp", 8, "WEBPVP8"],
  ["image/avif", 4, "ftypavif"],
  ["application/pdf", 0, "%PDF-"],
];

const MEDIA_TYPES: Signature<"audio" | "video">[] = [
  ["audio", 0, "ID3", "\xff\xfb", "\xff\xfa", "\xff\xf3", "\xff\xf2", "\xff\xe3"], // MP3
  ["audio", 0, "\xff\xf1", "\xff\xf9"], // AAC
  ["audio", 0, "fLaC", "OggS"],
  ["audio", 4, "ftypM4A", "ftypM4B"],
  ["audio", 8, "WAVE"],
  ["video", 4, "ftyp"], // MP4 and QuickTime
  ["video", 0, "\x1a\x45\xdf\xa3"], // WebM and Matroska
];

const ENCODINGS: Signature<string>[] = [
  ["utf-16le", 0, "\xff\xfe"],
  ["utf-16be", 0, "\xfe\xff"],
];

function identify<Type>(start: Bytes, signatures: Signature<Type>[]): Type | undefined {
  const head = String.fromCharCode(...start.subarray(0, 16));
  return signatures.find(([, offset, ...all]) => all.some((bytes) => head.startsWith(bytes, offset)))?.[0];
}

const none = (reason: string): Content => ({ kind: "none", reason });

/** Undefined for binary data. */
function decodeText(bytes: Bytes, isPartial: boolean): string | undefined {
  // With `stream`, a character that the limit cuts in two is dropped.
  const text = new TextDecoder(identify(bytes, ENCODINGS)).decode(bytes, { stream: isPartial });
  return text.includes("\0") || text.split("\ufffd").length - 1 > text.length / 10 ? undefined : text;
}

/** Stops at TEXT_BYTES_MAX, and where the input is cut off or damaged. */
async function decompress(input: Bytes, format: "gzip" | "deflate"): Promise<{ bytes: Bytes; isPartial: boolean }> {
  let offset = 0;
  const slices = new ReadableStream<BufferSource>({
    pull(controller) {
      if (offset >= input.length) controller.close();
      else controller.enqueue(input.subarray(offset, (offset += COMPRESSED_SLICE_BYTES)));
    },
  });
  const reader = slices.pipeThrough(new DecompressionStream(format)).getReader();
  const output = new Uint8Array(TEXT_BYTES_MAX);
  let length = 0;
  try {
    while (length < output.length) {
      const { value } = await reader.read();
      if (!value) return { bytes: output.subarray(0, length), isPartial: false };
      const part = value.subarray(0, output.length - length);
      output.set(part, length);
      length += part.length;
    }
    await reader.cancel();
  } catch {
    // The text before the error is valid.
  }
  return { bytes: output.subarray(0, length), isPartial: true };
}

async function loadBlob(id: ObjectId, size: number, start: Bytes, type: string, signal: AbortSignal): Promise<Content> {
  const kind = type === "application/pdf" ? "pdf" : "image";
  // Without a viewer, a frame would download the document.
  if (kind === "pdf" && !navigator.pdfViewerEnabled) {
    return none("This browser has no PDF viewer. Download the document to view it.");
  }
  if (size > BLOB_BYTES_MAX) {
    return none(`The file is larger than ${formatBytes(BLOB_BYTES_MAX)}. Download it to view it.`);
  }
  return { kind, blob: new Blob([size > start.length ? await readStart(id, size, signal) : start], { type }) };
}

export async function loadContent(id: ObjectId, info: ObjectInfo, signal: AbortSignal): Promise<Content> {
  if (info.size === 0) return none("The object is empty.");
  const start = await readStart(id, TEXT_BYTES_MAX, signal);
  const type = identify(start, BLOB_TYPES);
  if (type) return loadBlob(id, info.size, start, type, signal);

  const format = /\b(gzip|deflate)\b/.exec(info.contentEncoding?.toLowerCase() ?? "")?.[1];
  const expanded = format ? await decompress(start, format === "gzip" ? "gzip" : "deflate") : undefined;
  // The header can be wrong, so an object that does not decompress is shown as it is stored.
  const isDecompressed = expanded !== undefined && (expanded.bytes.length > 0 || !expanded.isPartial);
  const { bytes, isPartial } = isDecompressed ? expanded : { bytes: start, isPartial: info.size > start.length };
  const text = decodeText(bytes, isPartial);
  if (text !== undefined) return { kind: "text", text, isPartial, isDecompressed };

  const media = identify(start, MEDIA_TYPES);
  return media ? { kind: media } : none("The console cannot display this type of file. Download it to view it.");
}
