/** Plans an encrypted sum. Every participant holds a share of the key. */
import { AlthingError } from "#crypto/error.ts";
import { coefficientCount } from "#crypto/homomorphic/coefficientRing.ts";
import { MAX_KEY_PARTS, provenBytes } from "#crypto/homomorphic/sharedKey.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { Circuit } from "../../mpc/circuit.ts";
import { requireNoised } from "../../mpc/noiseCheck.ts";
import { type WrittenStage, withNoise, writeStage } from "../../mpc/plan.ts";
import type { MpcPlan } from "../../mpc/stagePlan.ts";
import { ciphertextCount } from "./numbers.ts";
import type { ResolvedSumsJob } from "./specification.ts";

export interface SumsPlan extends MpcPlan {
	/** The size of the largest message: all outputs, encrypted. */
	readonly messageBytes: number;
}

/** @throws AlthingError `job.too_few_parties`, `job.invalid`, `privacy.*` */
export function planSums(spec: ResolvedSumsJob, who: Participation): SumsPlan {
	const { participants } = who;
	if (participants < 2 || participants > MAX_KEY_PARTS)
		throw new AlthingError(
			"job.too_few_parties",
			`Encrypted sums need 2 to ${MAX_KEY_PARTS} organizations, not ${participants}.`,
			{ participants },
		);
	const contributors = spec.data.from?.length ?? participants;
	if (spec.privacy.mechanism === "none") requireManyOthers(spec, contributors, who.corruption);
	const written = writtenStage(spec, { parties: participants, contributors });
	if (spec.privacy.mechanism !== "none") requireNoised(written.circuit, written.noised);
	return {
		parties: participants,
		contributors,
		threshold: participants - 1,
		stage: withNoise(spec, { ...who, minimumSurvivors: participants }, written),
		messageBytes: messageBytesOf(spec, written.circuit),
	};
}

/** Builds the circuit, which every organization does independently. */
export function writtenStage(
	spec: ResolvedSumsJob,
	of: Pick<MpcPlan, "parties" | "contributors">,
): WrittenStage {
	// Only a program's noised form is purely additive, so it is used even without noise.
	return writeStage(spec, of, true);
}

/**
 * A party that knows a sum and some of its terms knows the sum of the rest.
 * @throws AlthingError `job.too_few_parties`
 */
function requireManyOthers(
	{ data, results }: ResolvedSumsJob,
	contributors: number,
	corruption: number,
): void {
	const brings = (peer: string) => data.from?.includes(peer) ?? true;
	const tellsContributors = results.to === undefined || results.to.some(brings);
	const others = contributors - Math.max(tellsContributors ? 1 : 0, corruption);
	if (others >= 2) return;
	throw new AlthingError(
		"job.too_few_parties",
		"An exact sum would reveal one organization's values to another. Use differential privacy, add organizations with records, or send the result only to an organization without records (results.to).",
		{ contributors },
	);
}

function messageBytesOf({ encryption: { securityBits } }: ResolvedSumsJob, circuit: Circuit): number {
	const { lengths, outputs } = circuit;
	const values = Object.values(outputs).reduce((sum, { from }) => sum + (lengths[from] as number), 0);
	return ciphertextCount(values, coefficientCount(securityBits)) * provenBytes(securityBits);
}
