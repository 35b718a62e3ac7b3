/** Measures one holder's cost for each step in a threshold key's lifecycle. */
import { randomBytes } from "../../crypto/primitives/random.ts";
import { areValuesOf, combineCommitments, combineValues, deal } from "../../crypto/threshold/dealing.ts";
import { type Keyset, PURPOSES, publicShare, type SecretValues } from "../../crypto/threshold/keyset.ts";
import { weightsAt } from "../../crypto/threshold/polynomial.ts";
import { provePossession, verifyPossession } from "../../crypto/threshold/possession.ts";
import { isSplitOf, splitForRepair } from "../../crypto/threshold/repair.ts";
import { type Bench, cpuMsOf, median, type Table } from "../bench.ts";

const REPETITIONS = 5;

function milliseconds(step: () => unknown): number {
	return Number(median(Array.from({ length: REPETITIONS }, () => cpuMsOf(step))).toFixed(2));
}

/** Measures with a fifth of the holders corrupt and the charter's default threshold. */
function row(holders: number): Table["rows"][number] {
	const f = Math.floor(holders / 5);
	const threshold = Math.floor((holders + f) / 2) + 1 - f;
	const dealt = () => deal({ seed: randomBytes(32), context: randomBytes(32), threshold, holders });
	const first = dealt();
	const { commitments, values } = first;
	const context = randomBytes(32);
	const proofs = provePossession(first, context);
	const dealings = Array.from({ length: threshold }, () => commitments);
	const dealers = dealings.map((_, i) => i + 1);
	const weights = weightsAt(0, dealers);
	const own = dealings.map(() => values[0] as SecretValues);
	const names = Array.from({ length: holders }, (_, i) => String(i));
	const keyset: Keyset = { epoch: 1, charterVersion: 1, threshold, holders: names, commitments };
	const split = splitForRepair(holders, dealers, 1, values[0] as SecretValues);
	// Left undecoded, as they arrive in a message.
	const fresh = () => ({
		...commitments,
		...Object.fromEntries(PURPOSES.map((p) => [p, [...commitments[p]]])),
	});
	return {
		holders,
		threshold,
		"deal, ms": milliseconds(dealt),
		"check a dealing, ms": milliseconds(() => areValuesOf(fresh(), 1, values[0] as SecretValues)),
		"check its proof, ms": milliseconds(() => verifyPossession(commitments, proofs, context)),
		"recompute the commitments, ms": milliseconds(() => [...combineCommitments(dealings, weights)]),
		"own new share, ms": milliseconds(() => combineValues(own, weights)),
		"another's public share, ms": milliseconds(() => publicShare(keyset, "signing", holders)),
		"split a lost share, ms": milliseconds(() =>
			splitForRepair(holders, dealers, 1, values[0] as SecretValues),
		),
		"check a split, ms": milliseconds(() => isSplitOf(keyset, holders, dealers, 1, split.commitments)),
	};
}

export const keys: Bench<{ holders: readonly number[] }> = {
	name: "keys",
	summary: "threshold key generation, refresh and repair",
	options: { holders: { description: "holders of the key", default: [5, 20, 100] } },
	libraries: ["@noble/curves", "libsodium-wrappers-sumo"],
	notes: ["A holder checks one dealing of each dealer, and recomputes the commitments once, with pauses."],
	run: async ({ holders }) => [
		{ title: "one holder's steps, CPU time, median of five", rows: holders.map(row) },
	],
};
