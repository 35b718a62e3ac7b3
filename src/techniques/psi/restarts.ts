/** Limits how often a PSI party is answered after restarts. */

/**
 * Whether a list of records is answered in one exchange only, so that the job's own bound on queried keys holds across
 * restarts. Only x25519 and ristretto255 can resume that exchange after a crash. Counts and sums are always answered once.
 */
export function answersOnce({
	protocol,
	data,
}: {
	readonly protocol: string;
	readonly data: { readonly maximumKeysQueried?: number | undefined };
}): boolean {
	return data.maximumKeysQueried !== undefined && (protocol === "x25519" || protocol === "ristretto255");
}
