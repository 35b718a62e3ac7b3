/** The forms of an actor that audit entries have recorded, which ../actor.ts describes. A log cannot be rewritten. */

export const UNVERIFIED = /^([^()]+) \(unverified\)$/;
export const SIGNED_IN = /^([^()]+) \(signed in, (sso:[0-9a-f]+)\)$/;

/** @param name from `personName` */
export function unverifiedActor(name: string): string {
	return `${name} (unverified)`;
}

/** @param name from `personName` */
export function signedInActor(name: string, id: string): string {
	return `${name} (signed in, ${id})`;
}
