import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { openIdx } from "#node/data/sources/idxSource.ts";
import { collectRecords } from "#src/data/collect.ts";
import { readIdx } from "#src/data/idx.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";

let folder: string;
beforeAll(() => {
	folder = mkdtempSync(join(tmpdir(), "althing-data-"));
});
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, content: string | Uint8Array): string {
	const path = join(folder, name);
	writeFileSync(path, content);
	return path;
}

function failure(run: () => unknown): { code: string; message: string } {
	try {
		run();
	} catch (error) {
		return error as { code: string; message: string };
	}
	throw new Error("nothing was thrown");
}

/** An IDX file of unsigned bytes. */
function idx(sizes: number[], values: number[]): Uint8Array {
	const bytes = new Uint8Array(4 + 4 * sizes.length + values.length);
	const view = new DataView(bytes.buffer);
	view.setUint32(0, 0x0800 | sizes.length);
	for (const [i, size] of sizes.entries()) view.setUint32(4 + 4 * i, size);
	bytes.set(values, 4 + 4 * sizes.length);
	return bytes;
}

describe("readIdx", () => {
	it("reads images and labels, plain or gzip", () => {
		const images = file("images", gzipSync(idx([2, 1, 3], [0, 128, 255, 1, 2, 3])));
		const labels = file("labels", idx([2], [7, 3]));
		expect(readIdx(images, labels)).toEqual({
			features: Float32Array.of(0, 128, 255, 1, 2, 3),
			labels: Float32Array.of(1, 0),
			rows: 2,
			columns: ["p0", "p1", "p2"],
			labelNames: ["3", "7"],
		});
	});

	it("refuses swapped, truncated, mismatched and empty files by name", () => {
		const images = file("ok-images", idx([2, 1, 1], [1, 2]));
		const labels = file("ok-labels", idx([2], [7, 3]));
		const cases: [string, string, string][] = [
			[labels, images, "data.wrong_magic"],
			[file("tiny", Uint8Array.of(0, 0)), labels, "data.wrong_magic"],
			[file("header", idx([2, 1, 1], []).subarray(0, 9)), labels, "data.truncated"],
			[file("short", idx([2, 1, 1], [1])), labels, "data.truncated"],
			[file("long", idx([2, 1, 1], [1, 2, 3])), labels, "data.truncated"],
			[file("three", idx([3, 1, 1], [1, 2, 3])), labels, "data.length_mismatch"],
			[file("none", idx([0, 1, 1], [])), labels, "data.empty"],
			[join(folder, "nowhere"), labels, "data.unreadable"],
		];
		for (const [first, second, code] of cases) {
			const error = failure(() => readIdx(first, second));
			expect(error.code).toBe(code);
			expect(error.message).toContain(first);
		}
	});
});

it("takes a numeric label by its value, not by its place among the values in use", async () => {
	const description = datasetSchemaShape.parse({
		name: "scores",
		label: { kind: "number", column: "score", bounds: [0, 9] },
		features: { count: 1, bounds: [0, 255], scale: "unit" },
	});
	const images = file("scores-images-idx3-ubyte", idx([2, 1, 1], [1, 2]));
	file("scores-labels-idx1-ubyte", idx([2], [7, 3]));
	const { labels } = await collectRecords(openIdx(images, description), description);
	expect([...labels]).toEqual([7, 3]);
});
