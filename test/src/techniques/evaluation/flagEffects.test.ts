import { expect, it } from "vitest";
import type { DatasetSchema } from "#src/data/schema.ts";
import { networkEffects } from "#src/techniques/evaluation/networkEffects.ts";

interface Measured {
	readonly center: number;
	readonly deviation?: number;
	readonly missing?: number;
	readonly isLinear?: boolean;
}

/** Explains a score of 10 times the first column. The second one's share of missing values shows noise of 2 %. */
async function effectOf({ center, deviation, missing = 0, isLinear = true }: Measured) {
	const number = { kind: "number", bounds: [0, 16], missing: 0.75 } as const;
	const description = {
		name: "stops",
		label: { kind: "number", column: "y", bounds: [0, 1] },
		features: { scale: "unit", columns: ["flag", "other"].map((name) => ({ ...number, name })) },
	} as unknown as DatasetSchema;
	const reach = deviation === undefined ? 16 : 3 * deviation;
	const typical = {
		values: Float32Array.of(center / 16, missing, 0.5, -0.02),
		ranges: new Map<number, [number, number]>([
			[0, [Math.max(0, center - reach) / 16, Math.min(16, center + reach) / 16]],
			[2, [0, 1]],
		]),
		spreads: new Map([[0, { center: center / 16, deviation: deviation && deviation / 16 }]]),
		isMeasured: true,
	};
	const score = async (features: Float32Array) =>
		Float64Array.from({ length: features.length / 4 }, (_, row) => 160 * features[4 * row]!);

	const { explanation, captions } = (await networkEffects(description, typical, score, isLinear))!;
	const { axes, importance } = explanation.effects.find(({ axes }) => axes[0]!.column === 0)!;
	const cells = axes[0]!.cells.filter((cell) => captions.isPossible(0, cell));
	return { importance, labels: cells.map((cell) => captions.cell(0, cell)) };
}

it.each<Measured>([
	{ center: 0.843, deviation: 0.077 },
	{ center: 0.5, deviation: 0.13 },
	{ center: 0.00005, deviation: 0.00008 },
	{ center: 1.00004, deviation: 0.00002 },
	{ center: 0.003 },
])("shows a possible flag at 0 and 1: %o", async (measured) => {
	expect((await effectOf(measured)).labels).toEqual(["at 0", "at 1"]);
});

it.each<Measured>([
	{ center: 0.5, deviation: 0.02 },
	{ center: 0.7, deviation: 1 },
	{ center: 1.3, deviation: 0.3 },
	{ center: 5 },
	{ center: 0.5, deviation: 0.5, isLinear: false },
])("keeps the curve of any other number: %o", async (measured) => {
	expect((await effectOf(measured)).labels).toHaveLength(32);
});

it("weighs flags and fractions by their spread", async () => {
	expect((await effectOf({ center: 0.1, deviation: 0.18 })).importance).toBeCloseTo(1.8);
	expect((await effectOf({ center: 0.5, deviation: 0.25 })).importance).toBeCloseTo(2.5);
});

it("counts missing values only if their share stands out from the noise", async () => {
	const constant = { center: 5, deviation: 0.001 };
	const [noise, real] = [
		await effectOf({ ...constant, missing: 0.07 }),
		await effectOf({ ...constant, missing: 0.09 }),
	];
	expect(noise.importance).toBeLessThan(0.02);
	expect(noise.labels).not.toContain("missing");
	expect(real.importance).toBeCloseTo(2 * 0.09 * 0.91 * 42.5, 1);
	expect(real.labels).toContain("missing");
});
