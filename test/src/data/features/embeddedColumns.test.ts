import { expect, it } from "vitest";
import { FeatureEncoder, inputCount } from "#src/data/features/featureEncoder.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";

const schemaOf = (columns: object) =>
	datasetSchemaShape.parse({ name: "notes", features: { scale: "unit", columns } });

const schema = schemaOf({ age: { kind: "number", bounds: [0, 100] }, note: { kind: "text", width: 2 } });

it("lays out a text as one vector beside other columns", () => {
	const { layout, inputs } = new FeatureEncoder(schema.features);
	expect(layout[1]).toEqual({ kind: "vector", first: 1, width: 2 });
	expect(inputs).toEqual(["age", "note[0]", "note[1]"]);
	expect(inputCount(schema)).toBe(3);
});

it("writes an embedding unscaled, and zeros for a missing cell", () => {
	const encoder = new FeatureEncoder(schema.features, (_, code) => Float32Array.of(code, 0));
	const inputs = new Float32Array(6).fill(9);
	encoder.write(1, -1, inputs);
	encoder.write(1, Number.NaN, inputs, 3);
	expect([...inputs]).toEqual([9, -1, 0, 9, 0, 0]);
});

it("refuses an image column without a pinned encoder, and a name that is a path", () => {
	const pinned = (name: string) => ({
		kind: "image",
		width: 4,
		pixels: 8,
		encoder: { name, sha256: "0".repeat(64) },
	});
	expect(() => schemaOf({ scan: pinned("acme/scans") })).not.toThrow();
	expect(() => schemaOf({ scan: pinned("../scans") })).toThrow();
	expect(() => schemaOf({ scan: { kind: "image", width: 4, pixels: 8 } })).toThrow();
});
