import { expect, test } from "vitest";
import { robustnessText } from "#node/cli/jobs/robustnessText.ts";
import { robustnessSchema } from "#src/techniques/training/robustness/robustnessChoice.ts";
import { formsOf, keywordsOf } from "#src/yaml/schemaForms.ts";

test("every mode is said in words, and the plain mean with what it risks", () => {
	for (const option of robustnessSchema.options) {
		const mode = option.shape.mode.parse(keywordsOf(formsOf(option.shape.mode))[0]);
		expect(robustnessText({ spec: { robustness: { mode } } })).toContain(`robustness (${mode}): `);
	}
	expect(robustnessText({ spec: { robustness: { mode: "none" } } })).toContain("can ruin the model");
	for (const mode of ["norm_bound", "reputation", "strict"])
		expect(robustnessText({ spec: { robustness: { mode } } })).toContain("corrupt coordinator");
	expect(robustnessText({ spec: { technique: "query" } })).toBeUndefined();
});
