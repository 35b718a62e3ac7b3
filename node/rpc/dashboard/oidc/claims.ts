/** Derives a person's identity, name and role from the claims of a verified ID token. */
import { toHex } from "../../../../crypto/encoding/cbor.ts";
import { sha256 } from "../../../../crypto/primitives/hash.ts";
import { personName, signedInActor } from "../../../../src/audit/actor.ts";
import type { Role } from "../../../api/common.ts";
import type { OidcSettings } from "../../../config/oidc.ts";

/** The claims that may supply a name, in order of preference. */
const NAME_CLAIMS = ["name", "preferred_username", "email", "sub"];
const ID_BYTES = 10;

export interface Claims {
	readonly iss: string;
	readonly sub: string;
	readonly [claim: string]: unknown;
}

/**
 * Returns the person's ID, and their actor for the audit log. The ID depends on issuer and subject alone, because
 * people can often edit their own name and email address (OpenID Connect Core 1.0, section 5.7).
 */
export function personOf(claims: Claims): { id: string; actor: string } {
	const digest = sha256(new TextEncoder().encode(JSON.stringify([claims.iss, claims.sub])));
	const id = `sso:${toHex(digest.subarray(0, ID_BYTES))}`;
	const name = NAME_CLAIMS.map((claim) => claims[claim])
		.map((value) => (typeof value === "string" ? personName(value) : undefined))
		.find((usable) => usable !== undefined);
	return { id, actor: signedInActor(name ?? "Unnamed", id) };
}

/** Returns the role of the first entry that matches. The claim may be one string or a list. */
export function roleOf(
	claims: Claims,
	settings: Pick<OidcSettings, "rolesClaim" | "roles">,
): Role | undefined {
	const { rolesClaim, roles } = settings;
	const path = typeof rolesClaim === "string" ? rolesClaim.split(".") : rolesClaim;
	const held = [path.reduce<unknown>(memberOf, claims)].flat();
	return roles.find(({ value }) => held.includes(value))?.role;
}

function memberOf(parent: unknown, key: string): unknown {
	const isPresent = typeof parent === "object" && parent !== null && Object.hasOwn(parent, key);
	return isPresent ? (parent as Record<string, unknown>)[key] : undefined;
}
