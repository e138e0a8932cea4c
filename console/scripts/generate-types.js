// Generates the TypeScript types of the admin API from its OpenAPI description.
import { writeFile } from "node:fs/promises";
import { URL } from "node:url";
import openapiTS, { astToString } from "openapi-typescript";

const source = new URL("../../src/api/admin/openapi.yaml", import.meta.url);
await writeFile(new URL("../src/api/schema.d.ts", import.meta.url), astToString(await openapiTS(source)));
