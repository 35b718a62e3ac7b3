/**
 * The global state of a job. A job goes through these phases:
 *
 * 1. `sizes`, only with `leaveSitesOut`: one sum finds whether every site is large enough to be left out.
 * 2. `fitting`: the main fit, and beside it one *fold* for each site, which is the same fit without that site.
 * 3. `testing`: the sums that measure the models.
 * 4. `done`: one empty sum certifies the metrics, and leaves the state unchanged.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { FitResult } from "../fit/contract.ts";
import { sizeSchema } from "../fit/state.ts";
import { bytesSchema as bytes, countSchema as count } from "../model/encoding.ts";
import { FOLD_FAILURES, type SplineAnswer } from "../validation/answer.ts";

/** The number of ring elements in the next round's vector, or in one part of it. */
const length = count;
/** How often the range of the next sum was widened, because a participant's values exceeded it. */
const widenings = count;
const models = { tested: bytes, final: bytes };

/** The node reads the other fields without decoding `fit`. */
const runningSchema = z.strictObject({
	status: z.literal("running"),
	length,
	widenings,
	phase: z.enum(["survey", "smooth", "trees", "calibration"]),
	sumsLeft: count,
	fit: bytes,
});
const fittedSchema = z.strictObject({ status: z.literal("fitted"), ...models, size: sizeSchema });
const endedFoldSchema = z.union([
	z.strictObject({ status: z.literal("fitted"), final: bytes }),
	z.strictObject({ status: z.literal("failed"), reason: z.enum(FOLD_FAILURES) }),
]);

/** A measurement is rebuilt from its totals so far, which are little-endian doubles. */
const tallySchema = z.strictObject({ widenings, totals: z.array(bytes) });

const stateSchema = z.discriminatedUnion("phase", [
	z.strictObject({ phase: z.literal("sizes"), length }),
	z.strictObject({
		phase: z.literal("fitting"),
		length,
		main: z.union([runningSchema, fittedSchema]),
		/** In the order of the participants, and empty without `leaveSitesOut`. */
		folds: z.array(z.union([runningSchema, endedFoldSchema])),
	}),
	z.strictObject({
		phase: z.literal("testing"),
		length,
		...models,
		size: sizeSchema,
		folds: z.array(endedFoldSchema),
		test: tallySchema,
		leftOut: tallySchema,
	}),
	/** The answer is JSON, which prints each double in one way. */
	z.strictObject({ phase: z.literal("done"), length, ...models, answer: z.string() }),
]);

export type JobState = z.infer<typeof stateSchema>;
export type JobStateIn<Phase extends JobState["phase"]> = Extract<JobState, { phase: Phase }>;
export type RunningFit = z.infer<typeof runningSchema>;
export type FinishedFit = z.infer<typeof fittedSchema>;
export type Tally = z.infer<typeof tallySchema>;

export function encodeJobState(state: JobState): Uint8Array {
	return encodeCanonical(state as never);
}

/** @throws AlthingError `training.bad_state` */
export function decodeJobState(state: Uint8Array): JobState {
	try {
		return stateSchema.parse(decodeCanonical(state));
	} catch (cause) {
		const message = "The job's state is damaged. Submit the job again.";
		throw new AlthingError("training.bad_state", message, {}, { cause });
	}
}

/**
 * Returns the encoded models of a job's last state.
 * @throws AlthingError `model.not_found` if the fit has not finished, `training.bad_state`
 */
export function readModels(state: Uint8Array): Pick<FitResult, "tested" | "final"> {
	const decoded = decodeJobState(state);
	if (decoded.phase === "testing" || decoded.phase === "done") return decoded;
	throw new AlthingError("model.not_found", "The job has no model until its training has finished.");
}

/**
 * Returns the answer of a job's last state, or undefined for an earlier one.
 * @throws AlthingError `training.bad_state`
 */
export function readAnswer(state: Uint8Array): SplineAnswer | undefined {
	const decoded = decodeJobState(state);
	return decoded.phase === "done" ? JSON.parse(decoded.answer) : undefined;
}
