/**
 * The state that a participant keeps between rounds, such as its personal model or control variate. It never
 * leaves the organization.
 *
 * The caller stores the proposed state, encrypted, before the contribution is sent, and commits it only when
 * a certificate shows that the vector is in the sum. A control variate must stay consistent with the global
 * one, and layers from DP-SGD steps that were never charged must not influence a later vector.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { allFinite } from "#src/learning/finite.ts";
import {
	float32FromBytes,
	float32ToBytes,
	float64FromBytes,
	float64ToBytes,
} from "#src/learning/littleEndian.ts";

/** Exact metrics on the participant's own test set, visible only to its organization. */
interface LocalTestMetrics {
	/** The mean loss, with each record's loss bounded as in the job's evaluations. Absent if it is unknown. */
	readonly loss?: number | undefined;
	/** In [0, 1]; 0 beside a regression's `error`. Absent if a trainer does not measure it. */
	readonly accuracy?: number | undefined;
	/** For regression, the mean absolute error in the label's unit. */
	readonly error?: number | undefined;
}

export interface PersonalEvaluation {
	/** The number of rounds that the global model had been trained for. */
	readonly rounds: number;
	readonly records: number;
	readonly personal: LocalTestMetrics;
	/** Present if there is one global model that is complete without personal layers. */
	readonly common?: LocalTestMetrics | undefined;
}

export interface LocalState {
	/** The personal model, or the personal layers within a full parameter vector. */
	readonly parameters?: Float32Array | undefined;
	/** c_i of SCAFFOLD, over the shared parameters. */
	readonly controlVariate?: Float64Array | undefined;
	/** The global model that the participant chose last. */
	readonly cluster?: number | undefined;
	readonly evaluation?: PersonalEvaluation | undefined;
	/** Whether the training after the last round is complete. */
	readonly final?: boolean | undefined;
}

/** The state of a participant that has not contributed yet. */
export const INITIAL_LOCAL_STATE: LocalState = {};

export function encodeLocalState({ parameters, controlVariate, ...rest }: LocalState): Uint8Array {
	return encodeCanonical({
		...rest,
		evaluation: rest.evaluation && {
			...rest.evaluation,
			personal: { ...rest.evaluation.personal },
			common: rest.evaluation.common && { ...rest.evaluation.common },
		},
		parameters: parameters && float32ToBytes(parameters),
		controlVariate: controlVariate && float64ToBytes(controlVariate),
	});
}

const figures = z.strictObject({
	loss: z.number().optional(),
	accuracy: z.number().min(0).max(1).optional(),
	error: z.number().min(0).optional(),
});

const evaluationSchema = z.strictObject({
	rounds: z.int().min(0),
	records: z.int().min(0),
	personal: figures,
	common: figures.optional(),
});

const stateSchema = z.strictObject({
	parameters: z.instanceof(Uint8Array).optional(),
	controlVariate: z.instanceof(Uint8Array).optional(),
	cluster: z.int().min(0).max(3).optional(),
	evaluation: evaluationSchema.optional(),
	final: z.boolean().optional(),
});

/**
 * @param counts the numbers of all and of shared parameters in the job's plan
 * @throws AlthingError `training.bad_site_state` if the bytes are not a local state of this job
 */
export function decodeLocalState(
	bytes: Uint8Array,
	counts: { readonly parameterCount: number; readonly sharedCount: number },
): LocalState {
	const parsed = stateSchema.safeParse(decodeCanonical(bytes));
	if (parsed.success) {
		const { parameters: ownBytes, controlVariate: variateBytes, ...rest } = parsed.data;
		const parameters = ownBytes && float32FromBytes(ownBytes);
		const controlVariate = variateBytes && float64FromBytes(variateBytes);
		const fits =
			(parameters === undefined || parameters.length === counts.parameterCount) &&
			(controlVariate === undefined || controlVariate.length === counts.sharedCount) &&
			allFinite(parameters ?? new Float32Array()) &&
			allFinite(controlVariate ?? new Float64Array());
		if (fits) return { ...rest, parameters, controlVariate };
	}
	throw new AlthingError(
		"training.bad_site_state",
		"This organization's local state for the job is damaged. Restore the data directory from a backup.",
	);
}
