/** Three huge sites, and one with 60 records of a level of its own. The models are saturated, so they have closed forms. */
import { expect, test } from "vitest";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { logRankTest } from "#src/techniques/study/survival/curves.ts";
import { copied } from "./copies.ts";
import { planOf } from "./pooledTable.ts";
import { runStudy } from "./wholeStudy.ts";

const ROWS = 60;
const NUMBER = { kind: "number", bounds: [0, 1000] };
const columns = { level: { kind: "category", values: ["usual", "rare"] }, visits: NUMBER, x: NUMBER };
const label = { kind: "class", column: "died", classes: ["no", "yes"] };
const data = { set: "trial", description: { name: "trial", label, features: { scale: "unit", columns } } };

/** The usual level has 0.5 visits on average and odds of 1 to 59. The rare one has 29.5 visits and even odds. */
function site(isRare: boolean) {
	const rows = Array.from({ length: ROWS }, (_, row) => row);
	return {
		rows: ROWS,
		columns: Object.keys(columns),
		labelNames: label.classes,
		features: Float64Array.from(rows.flatMap((row) => [Number(isRare), isRare ? row : row % 2, row])),
		labels: Float64Array.from(rows, (row) => (isRare ? row % 2 : Number(row === 0))),
	};
}

async function answerTo(analysis: object, copies = 1.6e8, privacy: object = { mechanism: "none" }) {
	const job = checkAnyJob({ name: "rare", technique: "study", data, privacy, analyses: [analysis] });
	const spec = resolveSpecification(asProposed(job)) as ResolvedStudyJob;
	const sites = [copies, copies, copies, 1].map((times) => copied(site(times === 1), times));
	return (await runStudy(spec, planOf(spec, ROWS * copies), sites)).analyses[0];
}

test.each([
	["poisson", "visits", "usual", 1 / 1770],
	["binomial", "died", "usual", 1 / 15],
	["binomial", "died", "rare", 1 / 15],
])(
	"a %s model of %s finds a rare level's strong effect, from the %s level",
	async (family, outcome, level, variance) => {
		const fit = await answerTo({ kind: "glm", family, formula: `${outcome} ~ level`, reference: { level } });
		const estimate = expect.closeTo((level === "rare" ? -1 : 1) * Math.log(59), 6);
		expect(fit).toMatchObject({
			coefficients: [{}, { estimate, standardError: expect.closeTo(Math.sqrt(variance), 6) }],
		});
	},
);

test("a rare treatment leaves the other group's sizes precise", async () => {
	const usual = { records: 2.88e10, effectiveRecords: expect.closeTo(2.88e10, -2) };
	expect(
		await answerTo({ kind: "propensity", name: "ipw", formula: "level ~ x", estimand: "att" }),
	).toMatchObject({ groups: [usual, { records: ROWS }] });
});

test.each([1e3, 1e7, 1e8, 1e10, 1e13])(
	"the log-rank test keeps its degrees of freedom beside groups of %d",
	(size) => {
		const group = (events: number, records: number) => ({
			group: "",
			events: Float64Array.of(events),
			censored: Float64Array.of(records - events),
		});
		for (const large of [1, 2])
			for (const records of [20, 21, 22, 23]) {
				const found = logRankTest([[...new Array(large).fill(group(size / 2, size)), group(15, records)]])!;
				expect(found.degreesOfFreedom).toEqual([large]);
				expect(found.statistic / ((30 - records) ** 2 / records)).toBeCloseTo(1, size > 1e3 ? 4 : 1);
			}
	},
);

test("rounding equal records alike does not bias a private count in 32 bits", async () => {
	const table = await answerTo({ kind: "table_one", columns: ["level", "x"] }, 4e6, {
		mechanism: "distributed_gaussian",
		epsilon: 30,
	});
	expect(table).toMatchObject({ records: expect.closeTo(ROWS * (12e6 + 1), -2) });
});
