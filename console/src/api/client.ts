// The admin API. Paths, parameters, bodies and responses are checked against src/api/admin/openapi.yaml.
import { queryString, type Query } from "../lib/router";
import { sendJson } from "./http";
import type { components, paths } from "./schema";

export type Schema<Name extends keyof components["schemas"]> = components["schemas"][Name];

type Method = "get" | "post" | "put" | "delete";
type PathWith<M extends Method> = { [P in keyof paths]: paths[P] extends Record<M, object> ? P : never }[keyof paths];
type Json<T> = T extends { content: { "application/json": infer Body } } ? Body : undefined;

type Result<Operation> = Operation extends { responses: infer Responses }
  ? Json<Responses[keyof Responses & (200 | 201 | 204)]>
  : never;

type Options<Operation> = Operation extends { parameters: infer Parameters; requestBody?: infer Body }
  ? Omit<Parameters, "header" | "cookie"> & { body?: Json<NonNullable<Body>>; signal?: AbortSignal }
  : never;

type Arguments<Operation> = object extends Options<Operation> ? [Options<Operation>?] : [Options<Operation>];

interface UntypedOptions {
  path?: Record<string, string>;
  query?: Query;
  body?: unknown;
  signal?: AbortSignal;
}

function method<M extends Method>(name: M) {
  return <P extends PathWith<M>>(template: P, ...args: Arguments<paths[P][M]>): Promise<Result<paths[P][M]>> => {
    const { path, query, body, signal } = (args[0] ?? {}) as UntypedOptions;
    const url = template.slice(1).replace(/\{(\w+)\}/g, (_, key: string) => encodeURIComponent(path?.[key] ?? ""));
    return sendJson(name.toUpperCase(), url + queryString(query), body, signal);
  };
}

/** For example: `api.post("/v1/buckets/{name}", { path: { name }, body: { quota: "10GiB" } })`. */
export const api = { get: method("get"), post: method("post"), put: method("put"), delete: method("delete") };
