/**
 * Determines which threshold key a proposal must name for the round's randomness beacon (decision 006). Every
 * voter checks this, because a leader that could omit the key would know the next ranking while it chooses
 * the survivors.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "../../contract.ts";
import type { Electorate } from "../../decision/index.ts";

export interface BeaconKeyOptions {
	readonly electorate: Electorate;
	/** The federation's beacon key, if these members include enough of its holders to use it. */
	readonly beaconKey?: ((members: ReadonlySet<PeerId>) => Uint8Array | undefined) | undefined;
	/**
	 * Whether the federation's first key is so new that an honest leader may not know it yet. Defaults to
	 * false.
	 */
	readonly isKeyNew?: (() => boolean) | undefined;
}

/**
 * Returns the key that this member names as a leader and expects as a voter, or undefined if the step has
 * none.
 *
 * Corrupt members could disconnect to avoid the key, so connectivity counts only if no corruption is assumed.
 */
export function expectedKey(
	{ electorate, beaconKey }: BeaconKeyOptions,
	linked: ReadonlySet<PeerId>,
): Uint8Array | undefined {
	return beaconKey?.(electorate.corruption === 0 ? linked : new Set(electorate.members));
}

/** Whether this member may vote for a value that names this key, or none. */
export function isAcceptableKey(
	options: BeaconKeyOptions,
	linked: ReadonlySet<PeerId>,
	named: Uint8Array | undefined,
): boolean {
	if (named === undefined) return expectedKey(options, linked) === undefined || options.isKeyNew?.() === true;
	const known = options.beaconKey?.(new Set(options.electorate.members));
	return known !== undefined && equalBytes(named, known);
}

/**
 * Whether the step needs the key but too few of its holders are connected. A sum would then be charged for
 * and have no beacon.
 */
export function lacksKeyHolders(options: BeaconKeyOptions, linked: ReadonlySet<PeerId>): boolean {
	return options.beaconKey?.(linked) === undefined && expectedKey(options, linked) !== undefined;
}
