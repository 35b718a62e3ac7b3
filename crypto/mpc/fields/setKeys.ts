/**
 * Key setup for pseudorandomSharing.ts. Each set of parties - threshold parties gets a key known only to its
 * members. Any coalition of `threshold` parties therefore lacks the key of its complement.
 *
 * Every member contributes to each key, so one honest member makes it random:
 * 1. A party draws a secret seed and sends each other party its {@link contributionTo}, over an encrypted
 *    link.
 * 2. It derives its keys from all contributions with {@link agreeOnKeys}, and sends each other party a check
 *    value. Equal checks imply equal keys. If two checks differ, one of the two parties or a contributor is
 *    at fault. Nothing has been shared yet, so the parties can restart or abort.
 */
import { AlthingError } from "../../error.ts";
import { hashFields } from "../../primitives/hash.ts";

/**
 * The number of sets for 16 parties with 7 corrupt ones, where each party has 6,435 keys. Each extra party
 * about doubles it.
 */
const MAX_SETS = 11_440;
const KEY_BYTES = 32;
const DOMAIN = "althing/set-keys/1";

export interface Parties {
	readonly parties: number;
	/** The largest coalition that learns nothing; see {@link thresholdAmong}. */
	readonly threshold: number;
	/** This party's index, from 0. */
	readonly party: number;
}

/**
 * Returns the privacy threshold: the largest minority of the parties. For two parties it is 1, and
 * multiplication needs a separate protocol.
 */
export function thresholdAmong(parties: number): number {
	return parties === 2 ? 1 : Math.floor((parties - 1) / 2);
}

/**
 * Returns the sets of parties - threshold indices that contain `party`, in canonical order.
 * @throws AlthingError `sharing.bad_parameters` without an honest majority, or if there are too many sets
 */
export function setsWith(party: number, { parties, threshold }: Omit<Parties, "party">): number[][] {
	if (!(threshold >= 0 && threshold <= thresholdAmong(parties)))
		throw new AlthingError(
			"sharing.bad_parameters",
			`Fewer than half of the ${parties} parties may be corrupt, but the threshold is ${threshold}.`,
		);
	let count = 1;
	for (let i = 0; i < threshold; i++) count = (count * (parties - i)) / (i + 1);
	if (count > MAX_SETS)
		throw new AlthingError(
			"sharing.bad_parameters",
			`${parties} parties with up to ${threshold} corrupt ones would need ${count} keys. With more than 16 parties, use dealt randomness.`,
		);
	const sets: number[][] = [];
	const extend = (set: number[], next: number): void => {
		if (set.length === parties - threshold) {
			if (set.includes(party)) sets.push(set);
			return;
		}
		for (let place = next; place <= threshold + set.length; place++) extend([...set, place], place + 1);
	};
	extend([], 0);
	return sets;
}

/**
 * Returns the secret contribution for another party: 32 bytes for each set that contains both.
 * @param seed 32 fresh secret bytes, the same for all recipients and never reused
 */
export function contributionTo(other: number, own: Parties, seed: Uint8Array): Uint8Array {
	const sets = setsWith(own.party, own).filter((set) => set.includes(other));
	return Buffer.concat(sets.map((set) => contributionOf(seed, set)));
}

export interface SetKeys {
	/** The keys, in the order of {@link setsWith}. */
	readonly keys: readonly Uint8Array[];
	/** For each other party, a 32-byte value that both must agree on. This party's entry is empty. */
	readonly checks: readonly Uint8Array[];
}

/**
 * Derives this party's set keys and check values.
 * @param received each party's contribution; this party's entry is ignored
 * @param context binds the keys to one session and attempt
 * @throws AlthingError `sharing.bad_contribution` with the party's index
 */
export function agreeOnKeys(
	own: Parties,
	seed: Uint8Array,
	received: readonly Uint8Array[],
	context: Uint8Array,
): SetKeys {
	const sets = setsWith(own.party, own);
	const read = new Array<number>(own.parties).fill(0);
	const keys = sets.map((set) => {
		const contributions = set.map((place) => {
			if (place === own.party) return contributionOf(seed, set);
			const at = read[place] as number;
			read[place] = at + KEY_BYTES;
			return received[place]?.subarray(at, at + KEY_BYTES) ?? new Uint8Array();
		});
		return hashFields(`${DOMAIN}/key`, context, set.join(), ...contributions);
	});
	for (const [party, length] of read.entries())
		if (party !== own.party && received[party]?.length !== length)
			throw new AlthingError(
				"sharing.bad_contribution",
				`Party ${party} contributed ${received[party]?.length ?? 0} bytes of key material, but ${length} were expected.`,
				{ party },
			);
	const checks = Array.from({ length: own.parties }, (_, other) =>
		other === own.party
			? new Uint8Array()
			: hashFields(`${DOMAIN}/check`, ...keys.filter((_, i) => sets[i]?.includes(other))),
	);
	return { keys, checks };
}

function contributionOf(seed: Uint8Array, set: readonly number[]): Uint8Array {
	return hashFields(`${DOMAIN}/contribution`, seed, set.join());
}
