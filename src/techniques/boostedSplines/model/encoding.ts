/** The bytes of a boosted-splines model: canonical CBOR, with packed trees. */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { CYCLES } from "#src/data/features/timestamps.ts";
import type { BoostedSplinesModel } from "./model.ts";
import { listTree, MAX_BINS, nestTree, packTree, unpackTree } from "./packedTree.ts";

export const bytesSchema = z.custom<Uint8Array>((value) => value instanceof Uint8Array);
/** Integers of 2^53 and above are decoded as bigint. */
export const numberSchema = z.union([z.number(), z.bigint().transform(Number)]);
export const numbersSchema = z.array(numberSchema);
export const countSchema = z.int().nonnegative();
const ascending = numbersSchema.refine((values) => values.every((one, i) => i === 0 || one > values[i - 1]!));

export const sourceShape = { column: countSchema, reads: z.enum(["value", "category", "bucket", ...CYCLES]) };
export const curveShape = {
	column: countSchema,
	knots: ascending.min(2),
	shares: numbersSchema,
	range: z.tuple([numberSchema, numberSchema]),
};
export const tableShape = { ...sourceShape, keys: ascending, shares: numbersSchema };
export const inputSchema = z.strictObject({
	...sourceShape,
	lookup: z.strictObject({ keys: ascending, codes: z.array(countSchema) }).optional(),
});
export const binsSchema = z.strictObject({
	kind: z.enum(["ordered", "category"]),
	edges: ascending,
	shares: numbersSchema.min(2).max(MAX_BINS),
});

const modelSchema = z.strictObject({
	task: z.enum(["binary", "multiclass", "regression", "survival"]),
	columns: z.int().positive(),
	intercept: numbersSchema.min(1),
	curves: z.array(z.strictObject({ ...curveShape, scores: numbersSchema, missing: numbersSchema })),
	tables: z.array(
		z.strictObject({
			...tableShape,
			scores: numbersSchema,
			other: numbersSchema,
			fades: z.literal(true).optional(),
		}),
	),
	inputs: z.array(inputSchema),
	bins: z.array(binsSchema),
	trees: z.array(bytesSchema),
	logLink: z.strictObject({ maxScore: numberSchema }).optional(),
	bounds: z.tuple([numberSchema, numberSchema]).optional(),
	baseline: z.strictObject({ times: ascending, cumulative: numbersSchema }).optional(),
});

export function encodeModel(model: BoostedSplinesModel): Uint8Array {
	const trees = model.trees.map((tree) => packTree(listTree(tree), model.intercept.length));
	return encodeCanonical({ ...model, trees } as never);
}

/** @throws AlthingError `training.bad_state` */
export function decodeModel(encoded: Uint8Array): BoostedSplinesModel {
	try {
		const parsed = modelSchema.parse(decodeCanonical(encoded));
		if (!hasMatchingShapes(parsed)) throw new RangeError("The parts of the model have inconsistent shapes.");
		const trees = parsed.trees.map((tree) =>
			nestTree(unpackTree(tree, parsed.intercept.length), parsed.bins),
		);
		return { ...parsed, trees };
	} catch (cause) {
		throw createDamageError(cause);
	}
}

export function createDamageError(cause: unknown): AlthingError {
	const message = "The stored model is damaged. Fetch it again from a peer.";
	return new AlthingError("training.bad_state", message, {}, { cause });
}

function hasMatchingShapes(model: z.infer<typeof modelSchema>): boolean {
	const { task, curves, tables, inputs, bins, baseline } = model;
	const outputs = model.intercept.length;
	const holds = (rows: number, scores: number[], rest: number[], shares: number[]) =>
		scores.length === rows * outputs && rest.length === outputs && shares.length === rows + 1;
	return (
		outputs > 1 === (task === "multiclass") &&
		((model.logLink ?? model.bounds) === undefined || task === "regression") &&
		(baseline !== undefined) === (task === "survival") &&
		baseline?.times.length === baseline?.cumulative.length &&
		[...curves, ...tables, ...inputs].every(({ column }) => column < model.columns) &&
		curves.every(({ knots, scores, missing, shares }) => holds(knots.length, scores, missing, shares)) &&
		tables.every(({ keys, scores, other, shares }) => holds(keys.length, scores, other, shares)) &&
		inputs.length === bins.length &&
		inputs.every(({ lookup }) => lookup?.keys.length === lookup?.codes.length) &&
		bins.every(({ kind, edges, shares }, i) =>
			kind === "ordered" ? shares.length === edges.length + 2 : inputs[i]!.lookup !== undefined,
		)
	);
}
