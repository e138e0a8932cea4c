// CRC32 for x-amz-checksum-crc32. WebCrypto is not an option: it requires HTTPS.

const TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  return crc;
});

// A slice takes a few milliseconds, and the page handles input between slices.
const SLICE_BYTES = 1 << 20;

function update(start: number, bytes: Uint8Array): number {
  let crc = start;
  for (let at = 0; at < bytes.length; at++) crc = (crc >>> 8) ^ (TABLE[(crc ^ (bytes[at] ?? 0)) & 0xff] ?? 0);
  return crc;
}

/** The checksum in Base64, as S3 expects it. */
export async function crc32(content: Blob | string, signal?: AbortSignal): Promise<string> {
  let crc = -1;
  if (typeof content === "string") {
    crc = update(crc, new TextEncoder().encode(content));
  } else {
    for (let at = 0; at < content.size; at += SLICE_BYTES) {
      signal?.throwIfAborted();
      crc = update(crc, new Uint8Array(await content.slice(at, at + SLICE_BYTES).arrayBuffer()));
    }
  }
  return btoa(String.fromCharCode(...[24, 16, 8, 0].map((shift) => (~crc >>> shift) & 0xff)));
}
