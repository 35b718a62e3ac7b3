/**
 * Checks a person at several nodes against the jobs' epsilon. Some techniques multiply the declared sensitivity by
 * `sitesPerPerson`, and others account for it in their privacy event, so the declarations alone prove nothing.
 *
 * Without sampling, Gaussian mechanisms whose inputs move by d_i under noise sigma_i are together mu-GDP with
 * mu^2 = sum of (d_i / sigma_i)^2 (Dong, Roth, Su 2022, "Gaussian Differential Privacy").
 */
import type { PrivacyGuarantee } from "#src/jobs/traits.ts";
import { calibrateNoiseMultiplier } from "#src/privacy/accounting/calibration.ts";
import type { Distances } from "./distances.ts";
import type { Tape } from "./tape.ts";

/** A value that leaves the nodes: the sum of all shares, or what one node noises alone. */
interface Release {
	readonly moved: Float64Array;
	/** Of each node that adds noise. */
	readonly variances: number[];
}

/**
 * Returns the measured mu over the one that the jobs promise together. The tapes must hold the same mechanisms, all of
 * them Gaussian and without sampling.
 */
export function compareLoss(
	recorded: Tape,
	replayed: Tape,
	promises: readonly Pick<PrivacyGuarantee, "epsilon" | "delta">[],
): Distances {
	const promised = promises.map(
		({ epsilon, delta }) =>
			1 / calibrateNoiseMultiplier({ epsilon, delta, samplingProbability: 1, steps: 1 }),
	);
	const ratio = measureMu(recorded, replayed) / Math.hypot(...promised);
	return {
		largestRatio: ratio,
		violations: ratio <= 1 ? [] : [`the person's privacy loss is ${ratio.toFixed(3)} times the promised one`],
	};
}

/**
 * Returns the mu with which a participant can tell the two runs apart.
 * @param skipped by node, the number of first calls that do not count
 */
export function measureMu(
	recorded: Tape,
	replayed: Tape,
	skipped: ReadonlyMap<number, number> = new Map(),
): number {
	const measured = listReleases(recorded, replayed, skipped).map(({ moved, variances }) => {
		// A participant can subtract its own share from a sum.
		const unknown = variances.length > 1 ? variances.slice(1) : variances;
		return Math.sqrt(total(moved.map((gap) => gap * gap)) / total(unknown));
	});
	return Math.hypot(...measured);
}

function listReleases(recorded: Tape, replayed: Tape, skipped: ReadonlyMap<number, number>): Release[] {
	const releases = new Map<string, Release>();
	for (const [node, calls] of recorded.calls)
		for (const [index, { mechanism, input }] of calls.entries()) {
			const place = index - (skipped.get(node) ?? 0);
			if (place < 0) continue;
			const key = `${mechanism.isShare ? "all" : node}/${place}`;
			const release = releases.get(key) ?? { moved: new Float64Array(input.length), variances: [] };
			releases.set(key, release);
			release.variances.push(mechanism.parameter ** 2);
			const after = replayed.calls.get(node)![index]!.input;
			for (const [i, value] of input.entries()) release.moved[i]! += after[i]! - value;
		}
	return [...releases.values()];
}

function total(terms: Iterable<number>): number {
	return [...terms].reduce((sum, term) => sum + term, 0);
}
