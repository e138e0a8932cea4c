// Uploads one file: by a single PUT, or in parts if it is large.
import { ApiError } from "../api/http";
import { crc32 } from "./checksum";
import { type S3Request, request, requestXml, sendBlob, withRetries } from "./request";
import { textOf, toXml } from "./xml";

const MIB = 1 << 20;
const PART_BYTES = 16 * MIB;
const PARTS_MAX = 10_000;

/** Browsers open six connections to a host. The other two keep the page usable. */
export const UPLOAD_CONNECTIONS = 4;

let connectionsInUse = 0;
const waiting = new Set<() => void>();

function nextFreeConnection(signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const grant = (): void => {
      waiting.delete(grant);
      signal.removeEventListener("abort", abort);
      resolve();
    };
    const abort = (): void => {
      waiting.delete(grant);
      reject(signal.reason as Error);
    };
    waiting.add(grant);
    signal.addEventListener("abort", abort);
  });
}

async function withConnection<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
  if (connectionsInUse < UPLOAD_CONNECTIONS) connectionsInUse++;
  else await nextFreeConnection(signal);
  try {
    return await work();
  } finally {
    const [grant] = waiting;
    if (grant) grant();
    else connectionsInUse--;
  }
}

/** Browsers display text without a charset as Latin-1. Of a large file, only the first part is checked. */
async function contentTypeOf(content: Blob): Promise<string> {
  const { type, size } = content;
  if (!type.startsWith("text/") || type.includes("charset=")) return type || "application/octet-stream";
  const start = await content.slice(0, PART_BYTES).arrayBuffer();
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(start, { stream: size > PART_BYTES });
    return text.includes("\0") ? type : `${type}; charset=utf-8`;
  } catch {
    return type;
  }
}

interface Part {
  PartNumber: number;
  ETag: string;
  ChecksumCRC32: string;
}

export interface UploadOptions {
  /** Without this, an existing key fails the upload with 412. */
  overwrite: boolean;
  signal: AbortSignal;
  onProgress: () => void;
}

export class Upload {
  private uploadId?: string;
  private readonly parts = new Map<number, Part>();
  private readonly sentByPart = new Map<number, number>();

  constructor(
    readonly bucket: string,
    readonly key: string,
    readonly content: Blob,
  ) {}

  get sentBytes(): number {
    let sum = 0;
    for (const bytes of this.sentByPart.values()) sum += bytes;
    return sum;
  }

  /** After a failure, another call sends only the missing parts. */
  async run(options: UploadOptions): Promise<void> {
    const condition: Record<string, string> = options.overwrite ? {} : { "If-None-Match": "*" };
    const type = { "Content-Type": await contentTypeOf(this.content) };
    if (this.content.size <= PART_BYTES) {
      await this.send(1, this.content, { headers: { ...type, ...condition } }, options);
      return;
    }
    if (!options.overwrite) await this.rejectExistingKey(options.signal);
    this.uploadId ??= await this.create(type);
    try {
      await this.sendParts(options);
      const body = toXml("CompleteMultipartUpload", {
        Part: [...this.parts.values()].sort((a, b) => a.PartNumber - b.PartNumber),
      });
      const complete = { ...this.target("POST"), query: { uploadId: this.uploadId }, headers: condition, body };
      options.signal.throwIfAborted();
      // A checksum header would be taken for the checksum of the object.
      await withRetries(() => requestXml({ ...complete, omitChecksum: true }), options.signal);
    } catch (error) {
      if (error instanceof ApiError && error.code === "NoSuchUpload") this.reset();
      throw error;
    }
    this.uploadId = undefined;
  }

  /** Deletes the parts on the server. The request outlives the page. */
  async discard(): Promise<void> {
    const { uploadId } = this;
    this.reset();
    if (uploadId) await request({ ...this.target("DELETE"), query: { uploadId }, keepalive: true });
  }

  private reset(): void {
    this.uploadId = undefined;
    this.parts.clear();
    this.sentByPart.clear();
  }

  private target(method: S3Request["method"]): S3Request {
    return { method, bucket: this.bucket, key: this.key };
  }

  // Only saves the transfer: the condition on the completion is what protects the object.
  private async rejectExistingKey(signal: AbortSignal): Promise<void> {
    const existing = await request({ ...this.target("HEAD"), signal }).catch(() => undefined);
    signal.throwIfAborted();
    if (existing) throw new ApiError("An object with this key exists.", 412);
  }

  // Not cancellable, because the upload id is needed to abort the upload.
  private async create(type: Record<string, string>): Promise<string> {
    const headers = { ...type, "x-amz-checksum-algorithm": "CRC32", "x-amz-checksum-type": "FULL_OBJECT" };
    const created = await withRetries(() => requestXml({ ...this.target("POST"), query: { uploads: "" }, headers }));
    return textOf(created, "UploadId");
  }

  private async sendParts(options: UploadOptions): Promise<void> {
    const partBytes = Math.max(PART_BYTES, Math.ceil(this.content.size / PARTS_MAX / MIB) * MIB);
    const numbers = Array.from({ length: Math.ceil(this.content.size / partBytes) }, (_, index) => index + 1);
    const missing = numbers.filter((number) => !this.parts.has(number));
    const errors: unknown[] = [];
    const work = async () => {
      for (let number = missing.shift(); number && errors.length === 0; number = missing.shift()) {
        const slice = this.content.slice((number - 1) * partBytes, number * partBytes);
        const query = { uploadId: this.uploadId, partNumber: String(number) };
        this.parts.set(number, await this.send(number, slice, { query }, options));
      }
    };
    await Promise.all(
      Array.from({ length: UPLOAD_CONNECTIONS }, () => work().catch((error: unknown) => errors.push(error))),
    );
    if (errors.length > 0) throw errors[0];
  }

  private send(
    number: number,
    slice: Blob,
    extra: Partial<S3Request>,
    { signal, onProgress }: UploadOptions,
  ): Promise<Part> {
    const report = (bytes: number) => {
      this.sentByPart.set(number, bytes);
      onProgress();
    };
    return withConnection(signal, async () => {
      const checksum = await crc32(slice, signal);
      const put = {
        ...this.target("PUT"),
        ...extra,
        headers: { ...extra.headers, "x-amz-checksum-crc32": checksum },
        signal,
      };
      try {
        const etag = await withRetries(() => sendBlob(put, slice, report), signal);
        report(slice.size);
        return { PartNumber: number, ETag: etag, ChecksumCRC32: checksum };
      } catch (error) {
        report(0);
        throw error;
      }
    });
  }
}
