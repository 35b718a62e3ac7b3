import { expect, test } from "vitest";
import { disclosureOf, presentJob } from "#src/catalog/techniques.ts";
import type { CumulativeIncidence } from "#src/techniques/study/contract/answer.ts";
import { CURVES, jobOf, planOf, recordsOfSites } from "../pooledTable.ts";
import { runStudy } from "../wholeStudy.ts";
import { studyFigures, tidyRows } from "./reporting.ts";

const ANALYSES = [
	{ kind: "propensity", name: "ipw", formula: "smoker ~ age" },
	{ ...CURVES, weights: "ipw", times: [365], revealTimes: true },
	{ kind: "cox", formula: "Surv(days, status) ~ smoker", baseline: "common", weights: "ipw" },
	{ kind: "cumulative_incidence", time: "days", event: "end", by: "smoker", times: [365] },
];
const DERIVE = {
	days: { expression: "stop - start", bounds: [0, 500] },
	end: { expression: "if(status == 'alive', 0, if(stage == 'I', 1, 2))", bounds: [0, 2] },
};

test("a study of a derived time shows weighted curves, a common baseline and incidences", async () => {
	const job = jobOf(ANALYSES, { data: { set: "trial", derive: DERIVE } });
	const answer = await runStudy(job, planOf(job), await recordsOfSites(job));
	const outcome = { answer, contributors: 4, nameOf: String };

	const { sections, methods } = presentJob(job, outcome).result!;
	const [, weighted, , incidence] = sections!;
	for (const { warnings } of sections!.slice(1))
		expect(warnings!.map(({ code }) => code)).toContain("study.late_times");
	expect(weighted!.summary.join()).toContain("Weighted log-rank test");
	expect(weighted!.tables[2]!.rows.map(([time]) => time)).toEqual(["365"]);
	expect(incidence!.tables[3]!.title).toMatch(/incidence of end: 2/);
	expect(weighted!.caveats).toBeUndefined();
	expect(incidence!.caveats).toEqual([
		expect.stringMatching(/estimates are rounded to multiples of [\d.]+%/),
	]);
	expect(incidence!.notes.filter((note) => /estimates are rounded/i.test(note))).toEqual(incidence!.caveats);
	expect(methods!.join(" ")).toMatch(
		/propensity weights.*weighted log-rank.*approximation.*Aalen-Johansen.*Gray/,
	);
	expect(methods!.at(-1)).toContain("usually its weight");
	expect(JSON.stringify(disclosureOf(job))).toContain("to choose the intervals");

	const { estimate } = (answer.analyses[3] as CumulativeIncidence).causes[1]!.curves[0]!.atTimes![0]!;
	expect(tidyRows(job, outcome)).toContainEqual(
		expect.arrayContaining(["incidenceAt", "2", "no", 365, estimate]),
	);
	expect(
		studyFigures(job, outcome)
			.filter(({ section }) => section === 3)
			.map(({ title }) => title)
			.slice(0, 2),
	).toEqual(["Cumulative incidence of end: 1 by smoker", "Cumulative incidence of end: 2 by smoker"]);
});
