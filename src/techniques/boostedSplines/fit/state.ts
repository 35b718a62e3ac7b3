/** The public state of a fit between two sums. It is plain data, and every node computes the same bytes. */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { Encodable } from "#crypto/encoding/cborWriter.ts";
import { float64FromBytes, float64ToBytes } from "#src/learning/littleEndian.ts";
import {
	binsSchema,
	bytesSchema,
	countSchema as count,
	createDamageError,
	curveShape,
	inputSchema,
	numberSchema as number,
	numbersSchema as numbers,
	sourceShape,
	tableShape,
} from "../model/encoding.ts";

const doubles = bytesSchema.transform((bytes): Float64Array => float64FromBytes(bytes));

/** The rows and persons of all participants. Without a person column, each row is a person. */
export const sizeSchema = z.strictObject({ rows: count, persons: count });

/** The values from `digits` up to `digits + steps`, times 10^exponent. With 0 steps, it is one exact value. */
const rangeSchema = z.strictObject({ digits: z.int(), exponent: z.int(), steps: count, weight: number });

const keyCountsSchema = z.strictObject({ ...sourceShape, keys: numbers, weights: numbers });

/** The parts of the model that follow from the features alone. */
const designSchema = z.strictObject({
	curves: z.array(z.strictObject(curveShape)),
	tables: z.array(z.strictObject(tableShape)),
	inputs: z.array(inputSchema),
	bins: z.array(binsSchema),
});

/** What the fit knows of the label, from the training rows alone. */
const targetSchema = z.strictObject({
	/** A squared loss fits (label - center) / scale, and a Poisson loss fits label / center. */
	center: number,
	scale: number,
	/** A log link predicts at most this. It is 0 if labels can be negative. */
	ceiling: number,
	/** The range within which a number is predicted. */
	bounds: z.tuple([number, number]).optional(),
	/** The share of each class, or none. */
	classShares: numbers,
	/** For survival, the upper end of each interval of the baseline, and the logarithm of its crude hazard. */
	times: numbers,
	logHazards: numbers,
});

/** One of the models that are fitted side by side. See lanes.ts. */
const laneShape = {
	fold: z.int(),
	loss: z.enum(["logistic", "softmax", "squared", "poisson", "hazard"]),
};
/** [coefficients, outputs], as smooth/layout.ts orders them. */
const coefficients = doubles;

const smoothLaneSchema = z.strictObject({
	...laneShape,
	coefficients,
	/** The cells with too few of the lane's records to get a score of their own. */
	frozen: z.array(count),
	/** The prior variance of each group of coefficients. */
	variances: doubles,
	dispersion: number,
	/** The last point that lowered the objective. Its loss and gradient exclude the penalty. */
	accepted: z.strictObject({ coefficients, gradient: doubles, loss: number }).optional(),
	/** The latest steps, and the changes of the gradient along them. */
	history: z.array(z.strictObject({ step: doubles, change: doubles })),
});

const growingNodeSchema = z.union([
	z.strictObject({ input: count, left: count, low: count, high: count }),
	z.strictObject({ weight: number, isOpen: z.boolean() }),
]);

const boostedShape = { ...laneShape, coefficients, trees: z.array(bytesSchema) };

const treeLaneSchema = z.strictObject({
	...boostedShape,
	/** The unfinished trees, oldest first. */
	growing: z.array(z.array(growingNodeSchema)),
	/** The recent gain of each input's splits. */
	gains: doubles,
});

const counted = { sums: count, size: sizeSchema };
const designed = { ...counted, design: designSchema, target: targetSchema };

const stateSchema = z.discriminatedUnion("stage", [
	z.strictObject({ stage: z.literal("size"), sums: count }),
	z.strictObject({
		stage: z.literal("ranges"),
		...counted,
		pass: count,
		/** For each sample of survey/samples.ts, its ranges that hold values, in ascending order. */
		ranges: z.array(z.array(rangeSchema)),
	}),
	z.strictObject({
		stage: z.literal("keys"),
		...counted,
		ranges: z.array(z.array(rangeSchema)),
		/** The sources that are still to be counted, each for `length` keys from `first` on. */
		pending: z.array(z.strictObject({ ...sourceShape, first: z.int(), length: count })),
		frequent: z.array(keyCountsSchema),
	}),
	z.strictObject({ stage: z.literal("census"), ...designed }),
	z.strictObject({ stage: z.literal("smooth"), ...designed, pass: count, lanes: z.array(smoothLaneSchema) }),
	z.strictObject({
		stage: z.literal("choice"),
		...designed,
		/** Each lane has one candidate for each factor on its penalties. */
		lanes: z.array(z.strictObject({ ...laneShape, dispersion: number, candidates: z.array(coefficients) })),
	}),
	z.strictObject({
		stage: z.literal("trees"),
		...designed,
		pass: count,
		lanes: z.array(treeLaneSchema),
		/** The validation loss with no tree, one tree, and so on. */
		losses: numbers,
	}),
	z.strictObject({
		stage: z.literal("calibration"),
		...designed,
		pass: count,
		slope: number,
		/** A lane's shifts are added to its scaled scores, or for survival to the log hazard of each interval. */
		lanes: z.array(z.strictObject({ ...boostedShape, shifts: doubles })),
	}),
	z.strictObject({
		stage: z.literal("done"),
		...counted,
		tested: bytesSchema,
		final: bytesSchema,
	}),
]);

export type FitState = z.infer<typeof stateSchema>;
export type StateAt<Stage extends FitState["stage"]> = Extract<FitState, { stage: Stage }>;
export type Size = z.infer<typeof sizeSchema>;
export type Range = z.infer<typeof rangeSchema>;
export type KeyCounts = z.infer<typeof keyCountsSchema>;
export type Design = z.infer<typeof designSchema>;
export type Target = z.infer<typeof targetSchema>;
export type SmoothLane = z.infer<typeof smoothLaneSchema>;
export type TreeLane = z.infer<typeof treeLaneSchema>;
export type Lane = Pick<TreeLane, keyof typeof boostedShape>;
export type Loss = Lane["loss"];
export type GrowingNode = z.infer<typeof growingNodeSchema>;
/** What all stages after the survey know. */
export type Surveyed = Pick<StateAt<"census">, "size" | "design" | "target">;

export function encodeFitState(state: FitState): Uint8Array {
	return encodeCanonical(replaceDoubles(state));
}

/** @throws AlthingError `training.bad_state` */
export function decodeFitState(encoded: Uint8Array): FitState {
	try {
		return stateSchema.parse(decodeCanonical(encoded));
	} catch (cause) {
		throw createDamageError(cause);
	}
}

function replaceDoubles(value: unknown): Encodable {
	if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value as Encodable;
	if (value instanceof Float64Array) return float64ToBytes(value);
	if (Array.isArray(value)) return typeof value[0] === "number" ? value : value.map(replaceDoubles);
	const replaced: Record<string, unknown> = { ...value };
	for (const key in replaced) replaced[key] = replaceDoubles(replaced[key]);
	return replaced as Encodable;
}
