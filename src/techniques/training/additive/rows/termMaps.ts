/**
 * Applies linear maps to a row's centered terms. The image of each basis vector (basis.ts) is computed once for the round,
 * and a row adds up the few that it has.
 */
import type { Row } from "../../../../jobs/kernel/statistic.ts";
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

/** The i32 that describe a vector to `combine`. */
const FIELDS = 4;

export function createTermMapper(basis: Basis, means: Float64Array, maps: readonly TermMap[]): TermMapper {
	const { entries, locate } = basis;
	const layout = new Layout();
	const [placesAt, partsAt] = [layout.reserve(entries), layout.reserve(entries)];
	const tables = maps.map((map) => layOutTable(layout, basis, map));
	const { wasm, buffer } = layout.instantiate();
	for (const [i, table] of tables.entries()) fillTable(buffer, table, basis, means, maps[i]!);

	const [places, parts] = [
		new Int32Array(buffer, placesAt, entries),
		new Float64Array(buffer, partsAt, entries),
	];
	const squares = new Float64Array(maps.length);
	const { combine } = wasm;
	return {
		images: tables.map(({ outAt }, i) => new Float64Array(buffer, outAt, maps[i]!.length)),
		squares,
		map(row) {
			locate(row, places, parts);
			for (let i = 0; i < tables.length; i++) {
				const { vectorsAt, offsetAt, outAt, bytes } = tables[i]!;
				squares[i] = combine(entries, placesAt, partsAt, vectorsAt, offsetAt, outAt, bytes);
			}
		},
	};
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
