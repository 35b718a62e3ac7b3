/** The global state of a job: the fit's state or its result, and what the next round's vector needs. */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../../crypto/error.ts";
import type { FitResult } from "../fit/contract.ts";
import { bytesSchema as bytes, countSchema as count, numberSchema } from "../model/encoding.ts";

/** The node reads these without decoding the fit. */
const header = {
	/** The number of ring elements in the next round's vector. */
	length: count,
	/** How often the range of the next sum was widened, because a participant's values exceeded it. */
	widenings: count,
};

const fittingSchema = z.strictObject({
	...header,
	phase: z.enum(["survey", "smooth", "trees", "calibration"]),
	sumsLeft: count,
	fit: bytes,
});

const testingSchema = z.strictObject({
	...header,
	phase: z.literal("test"),
	tested: bytes,
	final: bytes,
	/** The mean and the standard deviation of a numeric label. */
	label: z.strictObject({ mean: numberSchema, deviation: numberSchema }),
});

type FittingState = z.infer<typeof fittingSchema>;
/** The round that evaluates the model leaves this state unchanged, so it is also the job's last one. */
export type TestingState = z.infer<typeof testingSchema>;
export type JobState = FittingState | TestingState;

export function encodeJobState(state: JobState): Uint8Array {
	return encodeCanonical(state as never);
}

/** @throws AlthingError `training.bad_state` */
export function decodeJobState(state: Uint8Array): JobState {
	try {
		const decoded = decodeCanonical(state);
		return (Object(decoded).phase === "test" ? testingSchema : fittingSchema).parse(decoded);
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
	if (decoded.phase === "test") return decoded;
	throw new AlthingError("model.not_found", "The job has no model until its training has finished.");
}
