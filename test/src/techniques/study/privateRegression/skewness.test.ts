import { expect, it } from "vitest";
import type { CoxFit } from "#src/techniques/study/contract/answer.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { runPrivate } from "../harness.ts";
import { rotterdam } from "../survival/tables.ts";

const { setting, tables } = rotterdam();

it("warns beside the coefficient of a skewed term, and of no other", () => {
	const spec = { kind: "cox", formula: "Surv(dtime, death) ~ age + hormon + nodes" } as const;
	const analysis = KINDS.cox.private!(spec, setting, undefined);
	const { coefficients, warnings } = runPrivate(analysis, tables, { epsilon: 2, seed: 1 }) as CoxFit;

	expect(coefficients.flatMap(({ term, caution }) => (caution ? [term] : []))).toEqual(["nodes"]);
	expect(warnings.filter(({ code }) => code === "study.skewed_term")).toMatchObject([
		{ message: expect.stringMatching(/^"nodes" is skewed.*log1p/) },
	]);
});
