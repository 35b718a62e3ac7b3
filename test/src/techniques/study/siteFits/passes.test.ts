import { expect, test } from "vitest";
import type { MetaAnalysis, Validation } from "#src/techniques/study/contract/answer.ts";
import { copied } from "../copies.ts";
import { jobOf, planOf, recordsOfSites } from "../pooledTable.ts";
import { runStudy } from "../wholeStudy.ts";

const formula = "Surv(days, status) ~ age + smoker";

/** Passes remember lasting scans across rounds, which must not mix up the fits. */
test("a node's passes give the results of records in memory", { tags: "slow" }, async () => {
	const analyses = [
		{ kind: "meta_analysis", formula },
		{ kind: "validation", formula, horizon: 300 },
	];
	const spec = jobOf(analyses);
	const records = await recordsOfSites(spec);
	const measuresOf = async (parts: Parameters<typeof runStudy>[2]) => {
		const [meta, validation] = (await runStudy(spec, planOf(spec), parts)).analyses as [
			MetaAnalysis,
			Validation,
		];
		const own = validation.sites.flatMap((one) => ("performance" in one ? [one.performance] : []));
		return [
			...meta.pooled.map(({ random }) => random),
			...[validation.apparent, validation.crossValidated, ...own].flatMap((one) => [
				one!.slope,
				one!.observedOverExpected,
			]),
		].map((one) => one!.estimate!);
	};

	const expected = await measuresOf(records);
	expect(expected.length).toBeGreaterThanOrEqual(10);
	expect(await measuresOf(records.map((one) => copied(one, 1)))).toEqual(
		expected.map((value) => expect.closeTo(value, 6)),
	);
});
