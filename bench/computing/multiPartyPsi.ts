/** Measures multi-party PSI based on shares of zero, for the receiver and for each other party. */

import { randomBytes } from "../../crypto/primitives/random.ts";
import { drawBlind } from "../../crypto/psi/blindedFunction.ts";
import { countIn } from "../../crypto/psi/commonList.ts";
import { setsWithKeys } from "../../crypto/psi/thresholdShares.ts";
import { runKeyWork } from "../../protocols/psi/many/index.ts";
import { thresholdOf } from "../../protocols/psi/many/setKeys.ts";
import { cpuSeconds } from "../bench.ts";

interface Cost {
	readonly cpuSeconds: number;
	/** The bytes sent to each organization that it communicates with. */
	readonly sentBytes: number;
}

/**
 * @param hashes the hashes of each organization's keys, 32 bytes each, with the same count at every
 *   organization
 * @param atLeast the number of organizations that must have a key; if set, only the first organization finds
 *   the matches
 */
export function compareMany(
	hashes: readonly Uint8Array[],
	atLeast?: number,
): {
	readonly common: number;
	readonly hub: Cost;
	/** The cost for the second organization. All others do the same work. */
	readonly other: Cost;
} {
	const cpu = hashes.map(() => 0);
	const by = (party: number, work: Parameters<typeof runKeyWork>[0]) => {
		const [result, seconds] = cpuSeconds(() => runKeyWork(work));
		cpu[party] = (cpu[party] as number) + seconds;
		return result;
	};
	const secrets = hashes.map((_, i) => hashes.map((_, j) => (j < i ? randomBytes(32) : new Uint8Array())));
	const sharedBy = (party: number) =>
		hashes.flatMap((_, j) =>
			j === party ? [] : [secrets[Math.max(party, j)]?.[Math.min(party, j)] as Uint8Array],
		);
	const threshold = thresholdOf(hashes.length, atLeast);
	const sets = threshold === undefined ? [] : setsWithKeys(threshold);
	const keys = sets.map(() => randomBytes(32));
	const sharesOf = (place: number) =>
		threshold === undefined
			? sharedBy(place)
			: { place, threshold, keys: keys.filter((_, i) => sets[i]?.includes(place)) };
	const [own, ...others] = hashes as [Uint8Array, ...Uint8Array[]];
	const { blind, unblind } = drawBlind();
	const blinded = by(0, { kind: "blind", secret: blind, hashes: own });
	let sums: Uint8Array | undefined;
	const eachSums: Uint8Array[] = [];
	let tableBytes = 0;
	for (const [i, theirs] of others.entries()) {
		const party = i + 1;
		const secret = randomBytes(32);
		const evaluated = by(party, { kind: "evaluate", secret, hashes: theirs });
		const table = by(party, { kind: "encode", hashes: theirs, values: evaluated, shared: sharesOf(party) });
		const points = by(party, { kind: "multiply", secret, points: blinded });
		const values = by(0, { kind: "unblind", unblind, hashes: own, points });
		sums = by(0, { kind: "add", hashes: own, values, table, sums: threshold ? undefined : sums });
		if (threshold !== undefined) eachSums.push(sums);
		tableBytes = table.length;
	}
	const common = by(
		0,
		threshold === undefined
			? { kind: "compare", hashes: own, sums: sums as Uint8Array, shared: sharedBy(0) }
			: { kind: "find", hashes: own, sums: eachSums, fewest: threshold.fewest },
	);
	return {
		common: countIn(common),
		hub: { cpuSeconds: cpu[0] as number, sentBytes: blinded.length + common.length },
		other: { cpuSeconds: cpu[1] as number, sentBytes: blinded.length + tableBytes },
	};
}
