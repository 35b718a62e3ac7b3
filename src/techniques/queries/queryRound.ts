/**
 * The single round of a query job: each participant's noisy integers, and the answer computed from their sum.
 */

import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import type { LocalOutcome } from "../../jobs/localJob.ts";
import type { LocalContribution } from "../../jobs/sumRounds.ts";
import { PARTITIONS, type Partition } from "../../privacy/budget/records.ts";
import { Noise } from "../../privacy/kernel/noise.ts";
import { seal } from "../../privacy/kernel/sealing.ts";
import { residuesOf, signedSums } from "../../privacy/signedSums.ts";
import { type QueryAnswer, releaseQuery } from "./answer.ts";
import { withTruncationWarning } from "./caveats.ts";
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
 * Returns a participant's vector modulo 2^modulusBits: its exact sums plus its noise share.
 * @param exact its integers before noise
 * @param reads the partitions that they are sums over
 */
export function withNoiseShare(
	exact: Int32Array | Float64Array,
	{ sigmaLocal: sigma, encoding }: QueryPlan,
	reads: readonly Partition[] = PARTITIONS,
): LocalOutcome<LocalContribution> {
	const values = Float64Array.from(exact);
	const noise = new Noise();
	const { sensitivity, modulusBits } = encoding;
	noise.add(values, { name: "query", reads, isShare: true, coversSites: true, sensitivity, sigma });

	const vector = residuesOf(values, modulusBits);
	return { result: { output: seal({ vector }, noise.draws) }, transfer: [vector.buffer as ArrayBuffer] };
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
