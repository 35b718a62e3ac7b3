/**
 * An organization's single publication to all participants: its trees and, from the label holder, the
 * randomized labels.
 */

import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import {
	derivationKeysOf,
	effectiveSchema,
	registeredSchemaOf,
} from "#src/data/derivation/effectiveSchema.ts";
import { columnsOf, type Features } from "#src/data/features/featureColumns.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { isSameValue } from "#src/data/schemaDifferences.ts";
import { MAX_STEP } from "./gradients.ts";
import type { ModelPart, PartTree } from "./model.ts";
import { outputsOf, type VerticalTreesJob } from "./specification.ts";

export interface Publication extends ModelPart {
	/** The class index of each record in the intersection. */
	readonly labels?: Uint8Array | undefined;
}

/** The maximum size of an organization's description, in the canonical encoding. */
export const MAX_DESCRIPTION_BYTES = 2 ** 16;
export const MAX_COLUMNS = 1000;
/**
 * Bounds on encoded sizes. The first covers a leaf and a branch together, without the leaf's values, and the
 * second a number.
 */
const NODE_BYTES = 96;
const NUMBER_BYTES = 9;
const LENGTH_BYTES = 4;

/**
 * Returns the size of the frame that every organization sends in every round: a length, an optional
 * publication, and zero padding.
 */
export function frameBytes({ data, model }: VerticalTreesJob): number {
	const nodes = model.trees * 2 ** model.depth + 1;
	const treeBytes = nodes * (NODE_BYTES + NUMBER_BYTES * outputsOf(data.classes));
	return LENGTH_BYTES + MAX_DESCRIPTION_BYTES + treeBytes + data.records;
}

export function framed(spec: VerticalTreesJob, publication: Uint8Array = new Uint8Array()): Uint8Array {
	const frame = new Uint8Array(frameBytes(spec));
	new DataView(frame.buffer).setUint32(0, publication.length);
	frame.set(publication, LENGTH_BYTES);
	return frame;
}

/**
 * @param frame {@link frameBytes} long, as secure aggregation has checked
 * @returns an empty array if nothing is published
 * @throws AlthingError `vertical.bad_publication`
 */
export function unframed(frame: Uint8Array): Uint8Array {
	const end = LENGTH_BYTES + new DataView(frame.buffer, frame.byteOffset).getUint32(0);
	if (end > frame.length || frame.subarray(end).some((byte) => byte !== 0))
		throw badPublication("bytes of a wrong length");
	return frame.subarray(LENGTH_BYTES, end);
}

export function encodePublication(publication: Publication): Uint8Array {
	return encodeCanonical(publication as never);
}

/** @throws AlthingError `vertical.bad_publication` for anything that the job could not have produced */
export function decodePublication({ data, model }: VerticalTreesJob, bytes: Uint8Array): Publication {
	const isLabels = (labels: Uint8Array) =>
		labels.length === data.records && labels.every((label) => label < data.classes.length);
	const schema = z.strictObject({
		description: datasetSchemaShape.refine(
			(one) => encodeCanonical(one as never).length <= MAX_DESCRIPTION_BYTES,
		),
		trees: z.array(z.unknown()).length(model.trees),
		labels: z.instanceof(Uint8Array).refine(isLabels).optional(),
	});
	try {
		const { trees, ...rest } = schema.parse(decodeCanonical(bytes));
		requireDerivable(rest.description);
		const columns = z.int().min(1).max(MAX_COLUMNS).parse(columnCount(rest.description.features));
		return {
			...rest,
			trees: z.array(treeSchema(model.depth, columns, outputsOf(data.classes))).parse(trees),
		};
	} catch (cause) {
		throw badPublication("trees or labels that do not fit the job", cause);
	}
}

/** Scoring runs a part's derivation, so its features must be those that the derivation yields. */
function requireDerivable(schema: DatasetSchema): void {
	const rebuilt = effectiveSchema(registeredSchemaOf(schema), derivationKeysOf(schema), "model");
	if (!isSameValue(rebuilt, schema))
		throw badPublication("a schema that does not follow from its derivation");
}

/** Counts columns without listing them, because a peer's schema may declare billions. */
export function columnCount(features: Features): number {
	return "count" in features ? features.count : columnsOf(features).length;
}

function treeSchema(depth: number, columns: number, outputs: number): z.ZodType<PartTree> {
	const leaf = z.strictObject({
		values: z.array(z.number().min(-MAX_STEP).max(MAX_STEP)).length(outputs),
		records: z.int().min(0),
	});
	if (depth === 0) return leaf;
	const child = treeSchema(depth - 1, columns, outputs);
	const branch = z.strictObject({
		column: z.int().min(0).lt(columns),
		below: z.number().optional(),
		equals: z.int().min(0).optional(),
		missing: z.enum(["left", "right"]),
		left: child,
		right: child,
	});
	return z.union([leaf, branch]);
}

export function badPublication(what: string, cause?: unknown): AlthingError {
	return new AlthingError(
		"vertical.bad_publication",
		`An organization published ${what}. Check that all nodes run the same unmodified version, and submit the job again.`,
		{},
		{ cause },
	);
}
