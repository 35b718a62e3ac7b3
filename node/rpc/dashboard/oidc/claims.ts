/** Derives a person's identity, name and role from the claims of a verified ID token and of UserInfo. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { Role } from "#node/api/common.ts";
import type { OidcSettings } from "#node/config/oidc.ts";
import { personName, signedInActor } from "#src/audit/actor.ts";
import { childOf } from "#src/yaml/issues.ts";

/** The claims that may supply a name, in order of preference. */
const NAME_CLAIMS = ["name", "preferred_username", "email"];
const ID_BYTES = 10;

export type UserInfo = Readonly<Record<string, unknown>>;

export interface Claims extends UserInfo {
	readonly iss: string;
	readonly sub: string;
}

type RolesClaim = OidcSettings["rolesClaim"];

/**
 * Returns the person's ID, and their actor for the audit log. The ID depends on issuer and subject alone, because
 * people can often edit their own name and email address (OpenID Connect Core 1.0, section 5.7).
 */
export function personOf(claims: Claims): { id: string; actor: string } {
	const digest = sha256(new TextEncoder().encode(JSON.stringify([claims.iss, claims.sub])));
	const id = `sso:${toHex(digest.subarray(0, ID_BYTES))}`;
	return { id, actor: signedInActor(nameIn(claims) ?? personName(claims.sub) ?? "Unnamed", id) };
}

export function nameIn(claims: UserInfo): string | undefined {
	return NAME_CLAIMS.map((claim) => claims[claim])
		.map((value) => (typeof value === "string" ? personName(value) : undefined))
		.find((usable) => usable !== undefined);
}

/** Returns the value of the claim with the person's groups or roles, or undefined if it is missing. */
export function rolesIn(claims: UserInfo, rolesClaim: RolesClaim): unknown {
	return pathOf(rolesClaim).reduce<unknown>(childOf, claims) ?? undefined;
}

/** Fills in what the ID token lacks. UserInfo never changes the identity, or roles that the ID token states. */
export function withUserInfo(claims: Claims, userInfo: UserInfo, rolesClaim: RolesClaim): Claims {
	const [parent = ""] = pathOf(rolesClaim);
	const roles = rolesIn(claims, rolesClaim) === undefined ? { [parent]: childOf(userInfo, parent) } : {};
	return { ...userInfo, ...claims, ...roles, iss: claims.iss, sub: claims.sub };
}

/** Tells an operator why a person has no role. */
export function whyNoRole(claims: Claims, rolesClaim: RolesClaim): string {
	if (rolesIn(claims, rolesClaim) !== undefined)
		return "no value of the claim is listed in dashboard.oidc.roles";
	// A distributed claim (OpenID Connect Core 1.0, section 5.6.2). Entra ID sends one above 200 groups.
	if (childOf(claims._claim_names, pathOf(rolesClaim)[0] ?? "") !== undefined)
		return "the provider only refers to the claim (_claim_names), as Entra ID does above 200 groups. Have it send app roles, or only the groups assigned to this application";
	return "the claim is in neither the ID token nor UserInfo. Check dashboard.oidc.rolesClaim and dashboard.oidc.scopes";
}

/** Returns the role of the first entry that matches. The claim may be one string or a list. */
export function roleOf(
	claims: Claims,
	settings: Pick<OidcSettings, "rolesClaim" | "roles">,
): Role | undefined {
	const { rolesClaim, roles } = settings;
	const held = [rolesIn(claims, rolesClaim)].flat();
	return roles.find(({ value }) => held.includes(value))?.role;
}

function pathOf(rolesClaim: RolesClaim): readonly string[] {
	return typeof rolesClaim === "string" ? rolesClaim.split(".") : rolesClaim;
}
