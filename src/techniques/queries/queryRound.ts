/**
 * The single round of a query job: each participant's noisy integers, and the answer computed from their sum.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import { addGaussian } from "../../privacy/mechanisms/gaussian.ts";
import { tableGaussian } from "../../privacy/samplers/tableGaussian.ts";
import { residuesOf, signedSums } from "../../privacy/signedSums.ts";
import { type QueryAnswer, releaseQuery } from "./answer.ts";
import { withTruncationWarning } from "./caveats.ts";
import { type Queried, queryLocalVector } from "./localVector.ts";
import type { QueryPlan } from "./plan.ts";
import type { QuerySpec } from "./spec.ts";

const stateSchema = z.strictObject({
	answer: z.string().nullable(),
	/** Absent in states from versions that truncated an organization's sums at the record cap. */
	hasAllRecords: z.literal(true).optional(),
});

/** The global state of a query job before its round. */
export const UNANSWERED = encodeCanonical({ answer: null });

/**
 * Returns a participant's contribution modulo 2^modulusBits: its exact sums plus its noise share.
 * @throws AlthingError `query.*` if the records lack a queried column
 */
export function contributeToQuery(
	records: Queried,
	spec: QuerySpec,
	plan: QueryPlan,
): ReturnType<typeof withNoiseShare> {
	return withNoiseShare(queryLocalVector(records, spec, plan), plan);
}

/**
 * Adds this participant's noise share.
 * @param exact its integers before noise
 */
export function withNoiseShare(
	exact: Int32Array | Float64Array,
	plan: QueryPlan,
): { readonly vector: Uint32Array; readonly samplerDistance: number } {
	const values = Float64Array.from(exact);
	const sampler = tableGaussian(plan.sigmaLocal);
	addGaussian(values, { name: "query", isShare: true, sensitivity: plan.encoding.sensitivity, sampler });
	return {
		vector: residuesOf(values, plan.encoding.modulusBits),
		samplerDistance: sampler.totalVariationDistance,
	};
}

/** Returns the state after the round. It holds the answer, which is bit-identical at every participant. */
export function answerState(
	spec: QuerySpec,
	plan: QueryPlan,
	sum: Uint32Array,
	survivors: number,
): Uint8Array {
	const totals = signedSums(sum, plan.encoding.modulusBits);
	const answer = releaseQuery(spec, plan, totals, survivors);
	return encodeCanonical({ answer: JSON.stringify(answer), hasAllRecords: true });
}

/**
 * Returns the answer stored in a state, or undefined before the round.
 * @param spec the job's query. If given, an answer that an earlier version may have truncated carries a
 *   warning
 * @throws AlthingError `query.bad_state` if the bytes are not a query state
 */
export function answerIn(state: Uint8Array, spec?: QuerySpec): QueryAnswer | undefined {
	try {
		const { answer, hasAllRecords } = stateSchema.parse(decodeCanonical(state));
		if (answer === null) return undefined;
		const stored = JSON.parse(answer) as QueryAnswer;
		return hasAllRecords || spec === undefined ? stored : withTruncationWarning(stored, spec);
	} catch (cause) {
		throw new AlthingError(
			"query.bad_state",
			"the stored answer is damaged; fetch it again from a peer",
			{},
			{ cause },
		);
	}
}
