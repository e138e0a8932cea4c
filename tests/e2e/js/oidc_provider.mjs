// An OpenID Connect provider on a free port, with one client per signature algorithm, and one for the console.
// Usage: node oidc_provider.mjs CERTIFICATE KEY ISSUER_FILE HOST
import { generateKeyPairSync } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import Provider from "oidc-provider";

const [certificate, key, issuerFile, host] = process.argv.slice(2);
const signingKey = (type, options) => generateKeyPairSync(type, options).privateKey.export({ format: "jwk" });

const GROUPS = new Map([
  ["guest", ["visitors"]],
  ["busy", ["staff", ...Array.from({ length: 300 }, (_, index) => `group-${index}`)]],
]);

const configuration = {
  jwks: {
    keys: [signingKey("ed25519"), signingKey("rsa", { modulusLength: 2048 }), signingKey("ec", { namedCurve: "P-256" })],
  },
  clients: [
    ...["RS256", "PS256", "ES256", "EdDSA"].map((algorithm) => ({
      client_id: algorithm,
      client_secret: "secret",
      token_endpoint_auth_method: "client_secret_post",
      id_token_signed_response_alg: algorithm,
      redirect_uris: ["https://127.0.0.1/callback"],
    })),
    { client_id: "console", client_secret: "s3cret +/%", redirect_uris: [process.env.CONSOLE_URL ?? "https://127.0.0.1/callback"] },
  ],
  // By default, the claims of a further scope are only in UserInfo. A workload needs them in its token.
  claims: { openid: ["sub"], groups: ["groups"] },
  conformIdTokenClaims: !process.env.CLAIMS_IN_TOKEN,
  pkce: { required: (context, client) => client.clientId === "console" },
  findAccount: (context, name) => ({
    accountId: name,
    claims: () => ({ sub: name, groups: GROUPS.get(name) ?? ["visitors", "staff"] }),
  }),
};

const server = createServer({ cert: readFileSync(certificate), key: readFileSync(key) });
server.listen(0, host, () => {
  const issuer = `https://${host}:${server.address().port}`;
  const provider = new Provider(issuer, configuration);
  // Its sign-in form imports a font from the internet.
  provider.use(async (context, next) => {
    await next();
    if (typeof context.body === "string") context.body = context.body.replace(/@import url\(.*?\);/g, "");
  });
  server.on("request", provider.callback());
  writeFileSync(issuerFile, issuer);
});
