/**
 * Recognizes tables that have whole files in common, such as a folder and one of its partitions. Samples of rows miss a
 * small part of a large table, and any part of one whose rows mostly repeat.
 */
import { hashFields } from "#crypto/primitives/hash.ts";
import type { StreamedLocation } from "../sources/location.ts";
import type { Sketch, SketchedFile } from "./sketch.ts";

const DIGEST_BYTES = 6;

/**
 * @param key the node's secret 32-byte key for sketches
 * @param rows the number of records at the location
 */
export function sketchedFiles(
	key: Uint8Array,
	location: StreamedLocation | undefined,
	rows: number,
): SketchedFile[] {
	if (location === undefined || !("path" in location)) return [];
	const files = location.kind === "folder" ? location.files : [{ ...location, records: rows }];
	return files.flatMap(({ digest, records, format }) => {
		// The sheets of one workbook are different tables.
		if (digest === undefined || format?.sheet?.name !== undefined) return [];
		const keyed = Buffer.from(hashFields("althing/sketch-file/1", key, digest));
		return [[keyed.readUIntLE(0, DIGEST_BYTES), records] as const];
	});
}

/** Returns the fraction of the smaller table's records that are in files of both. Copies within a table count once. */
export function overlapByFiles(one: Pick<Sketch, "files">, other: Pick<Sketch, "files">): number {
	const [first, second] = [new Map(one.files), new Map(other.files)];
	const rowsIn = (files: Iterable<SketchedFile>) => [...files].reduce((sum, [, rows]) => sum + rows, 0);
	const shared = rowsIn([...first].filter(([digest]) => second.has(digest)));
	return shared === 0 ? 0 : shared / Math.min(rowsIn(first), rowsIn(second));
}
