/** The `dashboard.oidc` section of node.yaml. */
import { z } from "zod";
import { roles } from "../api/roles.ts";
import { filePath, httpUrl } from "./destination.ts";

const LOOPBACK_NAME = /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])$/;

/** Whether requests to a URL are encrypted, or stay on this machine. */
export function isProtected({ protocol, hostname }: URL): boolean {
	return protocol === "https:" || (protocol === "http:" && LOOPBACK_NAME.test(hostname));
}

const protectedUrl = httpUrl.refine(
	(text) => isProtected(new URL(text)),
	"must be an https:// URL, unless it is on loopback",
);

export const oidcSettings = z
	.strictObject({
		issuer: protectedUrl
			// The library skips its check of the issuer if it is given the discovery document's own URL.
			.refine(
				(text) => !/[?#]|\/\.well-known\//.test(URL.parse(text)?.href ?? ""),
				"must not have a query, a fragment or /.well-known/",
			)
			.describe("The provider's issuer URL. It must use https:// unless it is on loopback."),
		clientId: z.string().min(1).describe("This node's client ID at the provider."),
		clientSecretFile: filePath
			.optional()
			.describe("File with the client secret. Without it, the node reads `ALTHING_OIDC_CLIENT_SECRET`."),
		origin: protectedUrl
			.refine(
				(text) => URL.parse(text)?.href === `${URL.parse(text)?.origin}/`,
				"must not have a path or a query",
			)
			.describe(
				"The origin at which browsers reach `rpc.http` or `dashboard.port`, such as `https://node.example.org:8443`. The redirect URI is this plus `/dashboard/`.",
			),
		scopes: z
			.array(z.string().regex(/^[\x21\x23-\x5b\x5d-\x7e]+$/, "must be one scope, without spaces"))
			.default(["profile", "email"])
			.describe("The scopes to request in addition to `openid`."),
		rolesClaim: z
			.union([z.string().min(1), z.array(z.string().min(1)).min(1)])
			.default("groups")
			.describe(
				"The claim with the person's groups or roles, in the ID token or else in UserInfo. Dots select a nested claim, such as `realm_access.roles`. If a name contains a dot, write the path as a list.",
			),
		roles: z
			.array(
				z.strictObject({
					value: z.string().min(1).describe("A value of the claim. It must match exactly."),
					role: z.enum(roles).describe("The role that this value grants."),
				}),
			)
			.min(1)
			.describe(
				"Maps values of the `rolesClaim` claim to roles. The first matching entry determines a person's role. Without a match, sign-in is refused.",
			),
	})
	.describe("Sign-in with OpenID Connect.");

export type OidcSettings = z.output<typeof oidcSettings>;
