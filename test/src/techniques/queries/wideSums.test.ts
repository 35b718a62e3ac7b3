import { expect, test } from "vitest";
import { addWide } from "../../../../crypto/masking/wideRing.ts";
import { VALUE_STEPS } from "../../../../src/techniques/queries/localVector.ts";
import { planQuery } from "../../../../src/techniques/queries/plan.ts";
import { answerIn, answerState, contributeToQuery } from "../../../../src/techniques/queries/queryRound.ts";
import { parseQuerySpec } from "../../../../src/techniques/queries/spec.ts";

const count = (maximumRecordsPerSite: number) =>
	parseQuerySpec({ kind: "count", privacy: { epsilon: 1, delta: 1e-10 }, maximumRecordsPerSite });
const who = { participants: 10, corruption: 0, minimumSurvivors: 10 };

test.each([1e9 + 1, 1e10, 2e10])("counts %i records at each of ten sites", (records) => {
	const spec = count(records);
	const plan = planQuery(spec, who);
	const sum = new Uint32Array(2);
	for (let site = 0; site < 10; site++)
		addWide(sum, contributeToQuery({ sums: Float64Array.of(records * VALUE_STEPS) }, spec, plan).vector);
	expect(answerIn(answerState(spec, plan, sum, 10))).toMatchObject({
		count: { value: expect.closeTo(10 * records, -2) },
	});
});

test("refuses caps just outside the wide range", () => {
	expect(() => planQuery(count(1e9), who)).toThrow(/64-bit sums/);
	expect(() => count(2e10 + 1)).toThrow(/maximumRecordsPerSite/);
});
