// Reads and writes the XML documents of S3.

interface TrustedTypes {
  createPolicy(name: string, rules: { createHTML(text: string): string }): { createHTML(text: string): string };
}

// DOMParser requires a trusted type. This policy is private to this file, and no parsed node is
// ever attached to the page: callers only read text from it.
const policy = (globalThis as { trustedTypes?: TrustedTypes }).trustedTypes?.createPolicy("s3", {
  createHTML: (text) => text,
});

export function parseXml(text: string): Element {
  const source = text.trimStart();
  const parsed = new DOMParser().parseFromString(policy?.createHTML(source) ?? source, "application/xml");
  if (parsed.querySelector("parsererror")) throw new Error("The server returned malformed XML.");
  return parsed.documentElement;
}

export function childrenOf(parent: Element, ...names: string[]): Element[] {
  const found = [];
  for (let child = parent.firstElementChild; child; child = child.nextElementSibling) {
    if (names.length === 0 || names.includes(child.localName)) found.push(child);
  }
  return found;
}

/** The text of the first child called `name`, or "" if there is none. */
export function textOf(parent: Element, name: string): string {
  for (let child = parent.firstElementChild; child; child = child.nextElementSibling) {
    if (child.localName === name) return child.textContent ?? "";
  }
  return "";
}

/** Whether XML 1.0 can express the text. Object keys may contain characters that it cannot. */
export function isXmlText(text: string): boolean {
  return !/[^\t\n\r\x20-\ufffd\u{10000}-\u{10ffff}]/u.test(text);
}

// Parsers normalize literal line ends, so these are escaped too.
function escapeText(text: string): string {
  return text.replace(/[&<>\t\n\r]/g, (character) => `&#${character.charCodeAt(0)};`);
}

// The AWS CLI writes documents as JSON, in which a repeated element becomes an array with a plural
// name. Forms edit that JSON, so they can print the command and keep elements they do not offer.
const PLURALS = new Map([
  ["AllowedHeader", "AllowedHeaders"],
  ["AllowedMethod", "AllowedMethods"],
  ["AllowedOrigin", "AllowedOrigins"],
  ["And/Tag", "Tags"],
  ["CORSRule", "CORSRules"],
  ["EncryptionType", "EncryptionType"],
  ["Event", "Events"],
  ["ExposeHeader", "ExposeHeaders"],
  ["FilterRule", "FilterRules"],
  ["LifecycleConfiguration/Rule", "Rules"],
  ["NoncurrentVersionTransition", "NoncurrentVersionTransitions"],
  ["ReplicationConfiguration/Rule", "Rules"],
  ["ServerSideEncryptionConfiguration/Rule", "Rules"],
  ["Transition", "Transitions"],
]);
const SINGULARS = new Map([...PLURALS].map(([path, plural]) => [plural, path.replace(/.*\//, "")]));
const NUMBER = /^(\w*Days\w*|Years|Minutes|Priority|MaxAgeSeconds|NewerNoncurrentVersions|ObjectSize\w+)$/;
const BOOLEAN = /^(BucketKeyEnabled|ExpiredObjectDeleteMarker|\w+Public(Acls|Policy|Buckets))$/;
const STRUCTURE = /^(Filter|And|SourceSelectionCriteria|Expiration|\w+Configuration)$/;

/** Converts a document to the JSON of the AWS CLI. */
export function toJson(element: Element): unknown {
  const children = childrenOf(element);
  if (children.length === 0 && !STRUCTURE.test(element.localName)) {
    const text = element.textContent ?? "";
    if (NUMBER.test(element.localName)) return Number(text);
    return BOOLEAN.test(element.localName) ? text.trim().toLowerCase() === "true" : text;
  }
  const members = new Map<string, unknown>();
  for (const child of children) {
    const plural = PLURALS.get(`${element.localName}/${child.localName}`) ?? PLURALS.get(child.localName);
    if (plural) members.set(plural, [...((members.get(plural) as unknown[] | undefined) ?? []), toJson(child)]);
    else members.set(child.localName, toJson(child));
  }
  return Object.fromEntries(members);
}

/** The inverse of `toJson`. An array repeats its element, and undefined members are omitted. */
export function toXml(name: string, value: unknown): string {
  if (value === undefined) return "";
  if (Array.isArray(value)) return value.map((item) => toXml(SINGULARS.get(name) ?? name, item)).join("");
  const content =
    typeof value === "object" && value !== null
      ? Object.entries(value)
          .map(([member, item]) => toXml(member, item))
          .join("")
      : escapeText(typeof value === "string" ? value : JSON.stringify(value));
  return `<${name}>${content}</${name}>`;
}
