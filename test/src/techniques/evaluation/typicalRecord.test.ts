import { expect, it } from "vitest";
import { FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import { networkEffects } from "#src/techniques/evaluation/networkEffects.ts";
import { jobOf } from "../training/additive/fitting.ts";

const COLUMNS = [
	{ name: "health", kind: "category", values: ["good", "poor"] },
	{ name: "age", kind: "number", bounds: [0, 1024], missing: 24 },
	{ name: "child", kind: "yes-no" },
	{ name: "town", kind: "category", values: ["east", "west"] },
];
const { description } = jobOf(COLUMNS, { column: "y", kind: "number", bounds: [0, 1] }, {}, "unit").spec.data;

it("varies a column of a record that could exist", async () => {
	const encoder = new FeatureEncoder(description.features);
	const typical = {
		// Noise has given the missing ages a share.
		values: Float32Array.of(0.9, 0.1, 0, 32 / 1024, 0.01, 0.3, 0.4, 0.6, 0),
		ranges: new Map([[3, [0, 0.1] as const]]),
		isMeasured: true,
	};
	let probes: Float32Array = new Float32Array();
	await networkEffects(description, typical, async (features) => {
		probes = features;
		return new Float64Array(features.length / encoder.width);
	});

	const record = new Float32Array(encoder.width);
	for (const [column, code] of [0, 32, 0, 1].entries()) encoder.write(column, code, record);
	expect(probes.slice(0, encoder.width)).toEqual(record);
});
