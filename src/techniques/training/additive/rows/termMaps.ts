/**
 * Applies linear maps to a row's centered terms. The image of each basis vector (basis.ts) is computed once for the round,
 * and a row adds up the few that it has.
 */
import type { Row } from "#src/jobs/kernel/statistic.ts";
import type { Basis } from "./basis.ts";
import { Layout, roundToStrips, STRIP } from "./vectors.ts";

/** Consecutive values of an image. All others are 0. */
export interface Image {
	readonly first: number;
	readonly values: Float64Array;
}

export interface TermMap {
	readonly length: number;
	/** For each term, the image of the vector in which only that term is 1. */
	readonly ofTerms: readonly Image[];
}

export interface TermMapper {
	/** For each map, the image of the last row's centered terms, and its squared norm. */
	readonly images: readonly Float64Array[];
	readonly squares: Float64Array;
	/** Overwrites them with a row's. */
	map(row: Row): void;
}

/** The i32 that describe a vector or a table to the kernel, and the doubles that a curve takes there. */
const FIELDS = 4;
const CURVE_LENGTH = 22;
const PLAN_FIELDS = 9;

export function createTermMapper(basis: Basis, means: Float64Array, maps: readonly TermMap[]): TermMapper {
	const { inputs, curves, categories, plain } = basis;
	const layout = new Layout();
	const reserveWords = (count: number) => layout.reserve(count / 2);
	// The last feature stays 0, as the flag of a curve that has none.
	const featuresAt = reserveWords(inputs + 1);
	const curvesAt = layout.reserve(CURVE_LENGTH * curves.length);
	const categoriesAt = reserveWords(3 * categories.length + 2 * plain.length);
	const entriesAt = layout.reserve(2 * (2 * curves.length + categories.length + plain.length));
	const [planAt, tablesAt] = [reserveWords(PLAN_FIELDS), reserveWords(FIELDS * maps.length)];
	const squaresAt = layout.reserve(maps.length);
	const tables = maps.map((map) => layOutTable(layout, basis, map));

	const { wasm, buffer } = layout.instantiate();
	const writeWords = (at: number, words: readonly number[]): number => {
		new Int32Array(buffer, at).set(words);
		return at + 4 * words.length;
	};
	const addressOf = (input: number) => featuresAt + 4 * input;
	for (const [i, { input, hasFlag, bends }] of curves.entries()) {
		const at = curvesAt + 8 * CURVE_LENGTH * i;
		writeWords(at, [addressOf(input), addressOf(hasFlag ? input + 1 : inputs)]);
		writeBends(buffer, at, bends);
	}
	const plainAt = writeWords(
		categoriesAt,
		categories.flatMap(({ input, size, firstVector }) => [addressOf(input), size, firstVector]),
	);
	const plainEnd = writeWords(
		plainAt,
		plain.flatMap(({ input, vector }) => [addressOf(input), vector]),
	);
	const tablesEnd = writeWords(
		tablesAt,
		tables.flatMap(({ vectorsAt, offsetAt, outAt, bytes }) => [vectorsAt, offsetAt, outAt, bytes]),
	);
	const curvesEnd = curvesAt + 8 * CURVE_LENGTH * curves.length;
	writeWords(planAt, [
		curvesAt,
		curvesEnd,
		categoriesAt,
		plainAt,
		plainEnd,
		entriesAt,
		tablesAt,
		tablesEnd,
		squaresAt,
	]);
	for (const [i, table] of tables.entries()) fillTable(buffer, table, basis, means, maps[i]!);

	const features = new Float32Array(buffer, featuresAt, inputs);
	const { map } = wasm;
	return {
		images: tables.map(({ outAt }, i) => new Float64Array(buffer, outAt, maps[i]!.length)),
		squares: new Float64Array(buffer, squaresAt, maps.length),
		map(row) {
			features.set(row.features);
			map(planAt);
		},
	};
}

function writeBends(buffer: ArrayBuffer, curveAt: number, bends: Float64Array): void {
	const starts = bends.subarray(0, -1);
	const slopes = starts.map((bend, k) => (bends[k + 1]! > bend ? 1 / (bends[k + 1]! - bend) : 0));
	new Float32Array(buffer, curveAt + 16).set([...starts.subarray(1), Number.NaN]);
	new Float64Array(buffer, curveAt + 48).set([...starts, ...slopes]);
}

/** The addresses of one map's vectors. */
interface Table {
	readonly vectorsAt: number;
	readonly offsetAt: number;
	readonly outAt: number;
	readonly bytes: number;
	readonly fields: Int32Array;
}

function layOutTable(layout: Layout, { vectors }: Basis, { length, ofTerms }: TermMap): Table {
	const [offsetAt, outAt] = [layout.reserve(length), layout.reserve(length)];
	const fields = new Int32Array(FIELDS * vectors.length);
	for (const [vector, { firstTerm, values }] of vectors.entries()) {
		let [start, end] = [length, 0];
		for (let term = firstTerm; term < firstTerm + values.length; term++) {
			const image = ofTerms[term]!;
			start = Math.min(start, image.first - (image.first % STRIP));
			end = Math.max(end, roundToStrips(image.first + image.values.length));
		}
		fields[FIELDS * vector] = layout.reserve(end - start);
		fields[FIELDS * vector + 1] = outAt + 8 * start;
		fields[FIELDS * vector + 2] = 8 * (end - start);
	}
	return {
		vectorsAt: layout.reserve(fields.length / 2),
		offsetAt,
		outAt,
		bytes: 8 * roundToStrips(length),
		fields,
	};
}

function fillTable(
	buffer: ArrayBuffer,
	{ vectorsAt, offsetAt, outAt, fields }: Table,
	{ vectors }: Basis,
	means: Float64Array,
	{ ofTerms }: TermMap,
): void {
	const memory = new Float64Array(buffer);
	new Int32Array(buffer, vectorsAt).set(fields);
	for (const [term, image] of ofTerms.entries()) addImage(image, -means[term]!, memory, offsetAt / 8);
	for (const [vector, { firstTerm, values }] of vectors.entries()) {
		const origin = (fields[FIELDS * vector]! - fields[FIELDS * vector + 1]! + outAt) / 8;
		for (let i = 0; i < values.length; i++) addImage(ofTerms[firstTerm + i]!, values[i]!, memory, origin);
	}
}

/** @param origin where the image's coordinate 0 lies in `memory` */
function addImage({ first, values }: Image, factor: number, memory: Float64Array, origin: number): void {
	for (let i = 0; i < values.length; i++) memory[origin + first + i]! += factor * values[i]!;
}
