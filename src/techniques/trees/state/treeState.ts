/**
 * The global state of a tree job between rounds, which is bit-identical at all participants and contains the
 * model.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { unitOf } from "#src/learning/formats/describedRecords.ts";
import { float64FromBytes, float64ToBytes } from "#src/learning/littleEndian.ts";
import { tableOf } from "../job/table.ts";
import type { ResolvedTreeJob } from "../job/treeJob.ts";
import { withCodeEdges } from "../model/codeEdges.ts";
import {
	type ColumnBins,
	leavesOf,
	mapLeaves,
	type Split,
	type Term,
	type Tree,
	type TreeModel,
} from "../model/treeModel.ts";

/** A code, and the measured share of the values below it. */
export type Probe = readonly [code: number, share: number];

export interface Candidate extends Split {
	readonly gain: number;
}

/** The measurements of one column so far. */
export interface Surveyed {
	readonly probes: readonly Probe[];
	/** The counts over all survey rounds so far: of each category, or of present and missing values. */
	readonly counts: readonly number[];
}

export interface MovingTerm extends Term {
	/** The last change of its scores. */
	readonly velocity: Float64Array;
}

/** A leaf of a tree that is still growing. */
export interface Bud {
	/** Whether no round has measured this bud yet. */
	readonly isNew: boolean;
	readonly best?: Candidate | undefined;
}

export interface TreeState {
	/** The seed of all public randomness. */
	readonly seed: Uint8Array;
	/** The number of sums applied so far. Void rounds do not count. */
	readonly steps: number;
	/** Empty once the bins are known. */
	readonly survey: readonly Surveyed[];
	readonly bins: readonly ColumnBins[];
	/** The model's output is centre + spread x score: log-odds, or a scaled label. */
	readonly output: { readonly centre: number; readonly spread: number };
	/** A round's record count divided by the standard deviation of its noise; 0 without noise. */
	readonly signalToNoise: number;
	/** The terms of explainable boosting. The first has no axis and is the intercept. */
	readonly terms: readonly MovingTerm[];
	/** The moving average of the squared gradient, per output. */
	readonly squaredGradient: number;
	/** The sums accumulated by the search for pairs. */
	readonly pairSums: Float64Array;
	/** The finished trees. They stay encoded, because a round needs only the newest. */
	readonly trees: readonly Uint8Array[];
	readonly leafValues: number;
	/** The trees under construction, one after each stage, youngest first. */
	readonly growing: readonly Tree<Bud>[];
}

const bytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array);
/** Integers of 2^53 and above are decoded as bigint. */
const number = z.union([z.number(), z.bigint().transform(Number)]);
const numbers = z.array(number);
const count = z.int().nonnegative();
const doubles = bytes
	.transform((encoded) => float64FromBytes(encoded))
	.refine((values) => values.every(Number.isFinite));
const split = { column: count, goesLeft: bytes };

function treeSchemaOf<End>(end: z.ZodType<End>): z.ZodType<Tree<End>> {
	const tree: z.ZodType<Tree<End>> = z.lazy(() =>
		z.union([end, z.strictObject({ ...split, left: tree, right: tree })]),
	);
	return tree;
}

const treeSchema = treeSchemaOf(z.strictObject({ values: numbers, records: count }));
const stateSchema: z.ZodType<TreeState> = z.strictObject({
	seed: bytes,
	steps: count,
	survey: z.array(z.strictObject({ probes: z.array(z.tuple([number, number])), counts: numbers })),
	bins: z.array(z.strictObject({ kind: z.enum(["ordered", "category"]), edges: numbers, shares: numbers })),
	output: z.strictObject({ centre: number, spread: z.number().positive() }),
	signalToNoise: number,
	terms: z.array(
		z.strictObject({
			axes: z.array(z.strictObject({ column: count, cells: count, cellOf: z.array(count) })),
			scores: doubles,
			velocity: doubles,
		}),
	),
	squaredGradient: number,
	pairSums: doubles,
	trees: z.array(bytes),
	leafValues: count,
	growing: z.array(
		treeSchemaOf(
			z.strictObject({ isNew: z.boolean(), best: z.strictObject({ ...split, gain: number }).optional() }),
		),
	),
});

export function encodeTreeState(state: TreeState): Uint8Array {
	const terms = state.terms.map(({ axes, scores, velocity }) => ({
		axes,
		scores: float64ToBytes(scores),
		velocity: float64ToBytes(velocity),
	}));
	return encodeCanonical({ ...state, terms, pairSums: float64ToBytes(state.pairSums) } as never);
}

/** @throws AlthingError `training.bad_state` */
export function decodeTreeState(encoded: Uint8Array): TreeState {
	return decoded(stateSchema, encoded);
}

/** Caches decoded trees, because a pass needs every tree for every block of records. */
const decodedTrees = new WeakMap<Uint8Array, Tree>();

/** @throws AlthingError `training.bad_state` */
export function decodeTree(encoded: Uint8Array): Tree {
	return decodedTrees.getOrInsertComputed(encoded, () => decoded(treeSchema, encoded));
}

function decoded<Value>(schema: z.ZodType<Value>, encoded: Uint8Array): Value {
	try {
		return schema.parse(decodeCanonical(encoded));
	} catch (cause) {
		throw new AlthingError(
			"training.bad_state",
			"the stored model is damaged; fetch it again from a peer",
			{},
			{ cause },
		);
	}
}

export function withTree(state: TreeState, tree: Tree): TreeState {
	const leafValues = leavesOf(tree).reduce((sum, { values }) => sum + values.length, state.leafValues);
	return { ...state, leafValues, trees: [...state.trees, encodeCanonical(tree as never)] };
}

/**
 * Returns the model after any round. A regression model predicts in the label's unit.
 * @throws AlthingError `training.bad_state`
 */
export function modelIn(encoded: Uint8Array, spec: ResolvedTreeJob): TreeModel {
	const {
		bins,
		output,
		terms: [constant, ...terms],
		trees,
	} = decodeTreeState(encoded);
	const { task, outputs, encoder } = tableOf(spec);
	const { factor, offset } = unitOf(spec.data.description) ?? { factor: 1, offset: 0 };
	const inUnit = (score: number) => score * output.spread * factor;
	return {
		kind: spec.model.kind,
		task,
		bins: withCodeEdges(bins, encoder),
		intercept: Array.from(
			{ length: outputs },
			(_, k) => offset + output.centre * factor + inUnit(constant?.scores[k] ?? 0),
		),
		terms: terms.map(({ axes, scores }) => ({ axes, scores: scores.map(inUnit) })),
		trees: trees.map((tree) =>
			mapLeaves(decodeTree(tree), ({ values, records }) => ({ values: values.map(inUnit), records })),
		),
	};
}

/**
 * Returns a model's hash and parameter count, without decoding its trees.
 * @throws AlthingError `training.bad_state`
 */
export function summaryIn(encoded: Uint8Array): {
	readonly hash: Uint8Array;
	readonly parameterCount: number;
} {
	const { terms, leafValues } = decodeTreeState(encoded);
	return {
		hash: hashFields("althing/tree-model/1", encoded),
		parameterCount: terms.reduce((sum, { scores }) => sum + scores.length, leafValues),
	};
}
