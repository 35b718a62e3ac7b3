/** How often a party to a set intersection is answered after restarts. */

/** Exchanges in one job, the first included. A party may bring other keys to each one, so each counts in the key quota. */
export const MAX_EXCHANGES = 8;

/** Whether both parties keep the exchange on disk. An honest party then resumes it, and never needs a second answer. */
export function resumesAfterCrash({ protocol }: { readonly protocol: string }): boolean {
	return protocol === "x25519" || protocol === "ristretto255";
}
