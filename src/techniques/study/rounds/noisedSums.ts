/** The sums of a differentially private analysis, which the kernel clips, encodes and noises. */

import { wordCount } from "#crypto/masking/wideRing.ts";
import type { UnitShare } from "#src/jobs/kernel/unitShares.ts";
import { canClip, type UnitGrid } from "#src/privacy/kernel/unitSums.ts";
import { signedSums } from "#src/privacy/signedSums.ts";
import type { NoisedSum, PrivateAnalysis } from "../contract/analysis.ts";
import { type Request, requirePlanned, type StudyBits, unusableTotals } from "./request.ts";

/** The encoding and noise of one analysis. All but `mu` are in integer units. */
export interface AnalysisNoise extends UnitGrid {
	/** The L2 sensitivity that the noise is sized for. The kernel derives each sum's own. */
	readonly sensitivity: number;
	/** For each sum, the standard deviation of one participant's noise share. */
	readonly sigmasLocal: readonly number[];
	/** As in {@link PrivateAnalysis.steps}. It counts every share in the sum, and the accountant only the honest ones. */
	readonly mu: number;
}

/** A sum that the kernel is asked for. It holds nothing of the records. */
export interface NoisedRequest extends Pick<Request, "name" | "length"> {
	readonly sum: NoisedSum;
	readonly share: UnitShare;
}

/**
 * Requests the sums of a differentially private analysis.
 * @throws AlthingError as {@link requirePlanned}, and whatever the analysis throws
 */
export function* noisedRequests<Result>(
	analysis: PrivateAnalysis<Result>,
	noise: AnalysisNoise,
	bits: StudyBits = 32,
): Generator<NoisedRequest, Result, Uint32Array> {
	const steps = analysis.steps(noise.mu);
	let step = steps.next();
	for (let index = 0; !step.done; index++) {
		const sum = step.value;
		requirePlanned(sum, index, { maxSums: noise.sigmasLocal.length, maxLength: analysis.maxLength });
		if (!canClip(sum)) throw unusableTotals();

		const { scale, coordinateBound } = noise;
		const words = yield {
			name: `${sum.name}, ${sum.length} values`,
			length: wordCount(sum.length, bits),
			sum,
			share: { scale, coordinateBound, modulusBits: bits, sigmaLocal: noise.sigmasLocal[index]! },
		};
		step = steps.next(signedSums(words, bits).map((total) => (total / noise.scale) * sum.bound));
	}
	return step.value;
}
