import { expect, it } from "vitest";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { initialState } from "#src/techniques/training/release/globalState.ts";
import { digitsJob, WHO } from "../federation.ts";

it.each([
	{ model: { kind: "softmax_regression" }, isZero: true },
	{ model: { kind: "multilayer_perceptron", hidden: [4] }, isZero: false },
] as const)("$model.kind starts from zero: $isZero", ({ model, isZero }) => {
	const spec = digitsJob({ model, privacy: { mechanism: "none" } });
	const { parameters } = initialState(spec, planTraining(spec, WHO), "job", new Uint8Array(32));
	expect(parameters.every((value) => value === 0)).toBe(isZero);
});
