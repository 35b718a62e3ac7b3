import { expect, it } from "vitest";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { initialState } from "#src/techniques/training/release/globalState.ts";
import { digitsJob, WHO } from "../federation.ts";

it.each([
	{ model: { kind: "softmax_regression" }, edition: 5, isZero: true },
	{ model: { kind: "softmax_regression" }, edition: undefined, isZero: false },
	{ model: { kind: "multilayer_perceptron", hidden: [4] }, edition: 5, isZero: false },
] as const)("$model.kind of edition $edition starts from zero: $isZero", ({ model, edition, isZero }) => {
	const spec = { ...digitsJob({ model, privacy: { mechanism: "none" } }), edition };
	const { parameters } = initialState(spec, planTraining(spec, WHO), "job", new Uint8Array(32));
	expect(parameters.every((value) => value === 0)).toBe(isZero);
});
