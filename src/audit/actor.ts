/**
 * The actor of an audit entry or a decision. Its form states what the name proves.
 *
 * | Form | Kind | What the node checked |
 * |---|---|---|
 * | `ann` | `token` | The caller held the token that an admin issued under this name |
 * | `Ann Lee (signed in, sso:…)` | `signed_in` | The identity provider vouched for this ID. The name is for display |
 * | `Ann Lee (unverified)` | `unverified` | The caller held the data directory's token, and chose the name |
 * | `data-directory` | `owner` | The caller held the data directory's token, and gave no name |
 *
 * No form can imitate another: a token's name has no space or colon, and a person's name has no parenthesis.
 */
import { SIGNED_IN, UNVERIFIED } from "./released/actorForms.ts";

export { signedInActor, unverifiedActor } from "./released/actorForms.ts";

/** The name of the token in `admin.token`. */
export const OWNER_TOKEN_NAME = "data-directory";
/** The actor of the node's own uploads to MLflow. A token may have this name too. */
export const MLFLOW_ACTOR = "mlflow";
export const MAX_NAME_CHARACTERS = 100;

/** A change to a budget also records the token's ID. */
const TOKEN_WITH_ID = /^([^() ]+) \([0-9a-f]{12}\)$/;
const VISIBLE = /[^\s\u2800\p{Default_Ignorable_Code_Point}]/u;
/**
 * Characters that can hide or reorder the text after a name, and the one that replaces undecodable bytes. Some
 * scripts need the two joiners.
 */
const UNPRINTABLE = /(?![\u200c\u200d])[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\ufffd]/u;

export interface Actor {
	readonly kind: "token" | "signed_in" | "unverified" | "owner";
	/** For display only. */
	readonly name: string;
	/** What the node authenticated: a token's name or a sign-in's ID. Compare actors by this alone. */
	readonly identity: string;
}

/** Parses a recorded actor. Any other text, such as a peer ID, has the kind `token`. */
export function parseActor(actor: string): Actor {
	const [, signedIn, id] = SIGNED_IN.exec(actor) ?? [];
	if (signedIn !== undefined && id !== undefined) return { kind: "signed_in", name: signedIn, identity: id };
	const [, claimed] = UNVERIFIED.exec(actor) ?? [];
	if (claimed !== undefined) return { kind: "unverified", name: claimed, identity: OWNER_TOKEN_NAME };
	const name = TOKEN_WITH_ID.exec(actor)?.[1] ?? actor;
	return { kind: name === OWNER_TOKEN_NAME ? "owner" : "token", name, identity: name };
}

/**
 * Normalizes a person's name. Parentheses become square brackets.
 * @returns undefined if the name is blank, too long or not printable
 */
export function personName(text: string): string | undefined {
	if (UNPRINTABLE.test(text)) return undefined;
	const spaced = text.normalize("NFKC").replace(/\s+/g, " ").trim();
	const name = spaced.replaceAll("(", "[").replaceAll(")", "]");
	return VISIBLE.test(name) && name.length <= MAX_NAME_CHARACTERS ? name : undefined;
}
