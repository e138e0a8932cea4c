// The naming rules of src/common/model/bucket_name.cc.

/** Matches text that no valid name starts with. */
export const INVALID_START = /[^a-z0-9.-]|^[.-]|\.\./;

const RESERVED_PREFIX = /^(xn--|sthree-|amzn-s3-demo-)/;
const RESERVED_SUFFIX = /(-s3alias|--ol-s3|\.mrap|--x-s3|--table-s3)$/;

/** The first rule that the name breaks. */
export function nameProblem(name: string): string | undefined {
  if (/[^a-z0-9.-]/.test(name)) return "The name can contain only lowercase letters, digits, dots and hyphens.";
  if (/^[.-]/.test(name)) return "The name must start with a letter or digit.";
  if (name.includes("..")) return "The name must not contain two adjacent dots.";
  if (name.length < 3 || name.length > 63) return "The name must have 3 to 63 characters.";
  if (/[.-]$/.test(name)) return "The name must end with a letter or digit.";
  if (/^\d+(\.\d+){3}$/.test(name)) return "The name must not have the form of an IP address.";
  const [prefix] = RESERVED_PREFIX.exec(name) ?? [];
  if (prefix) return `The prefix "${prefix}" is reserved.`;
  const [suffix] = RESERVED_SUFFIX.exec(name) ?? [];
  return suffix && `The suffix "${suffix}" is reserved.`;
}
