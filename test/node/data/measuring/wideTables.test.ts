import { expect, it } from "vitest";
import { schemaOf } from "#node/data/measuring/measuredSchema.ts";
import { planMeasuring } from "#node/data/measuring/measuringPlan.ts";
import { curveCount, MAX_CURVES } from "#src/techniques/training/job/additiveChoice.ts";

function schemaWith(flags: number) {
	const names = Array.from({ length: flags }, (_, i) => `flag${i}`);
	const header = [...names, "age", "ill"];
	const plan = planMeasuring({
		header,
		label: "ill",
		declared: new Map(),
		publicRows: 1e4,
		epsilon: 1,
		delta: 1e-6,
	});
	const findings = new Map<string, object>([
		...names.map((name) => [name, { kind: "number", bounds: [0, 16], seemsBinary: true }] as const),
		["age", { kind: "number", bounds: [0, 2048] }],
		["ill", { kind: "category", values: ["no", "yes"] }],
	]);
	return schemaOf("table", plan, findings as never)!;
}

it("narrows the bounds of flags only if the default model needs it", () => {
	expect(curveCount(schemaWith(MAX_CURVES - 1))).toBe(MAX_CURVES);
	expect(curveCount(schemaWith(MAX_CURVES))).toBe(1);
});
