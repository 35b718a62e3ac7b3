/** The state of a query job: the answer that is computed from its one noisy sum. */

import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { signedSums } from "../../privacy/signedSums.ts";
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
