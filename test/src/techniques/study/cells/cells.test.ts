/** Rates and two-by-two tables, against R's numbers from test/vectors/study/cells.R. */
import { gunzipSync } from "node:zlib";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { hasSmallGroup } from "#src/techniques/study/cells/counts.ts";
import type { Estimate } from "#src/techniques/study/contract/answer.ts";
import type { StudySetting } from "#src/techniques/study/contract/table.ts";
import type { EventRates } from "#src/techniques/study/eventRates/eventRates.ts";
import { compareRates, estimateRate } from "#src/techniques/study/eventRates/poisson.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import { studies } from "#src/techniques/study/technique.ts";
import { poolStrata } from "#src/techniques/study/twoByTwo/measures.ts";
import type { ExposureGroup, TwoByTwo } from "#src/techniques/study/twoByTwo/twoByTwo.ts";
import { vector } from "../pooledTable.ts";
import { publish, type Row } from "../presentation/publishing.ts";
import { finishedStudy } from "../presentation/studies.ts";
import { jobOf, schemaOf, TABLES, tryOn } from "../trial/trying.ts";

const R = JSON.parse(String(vector("cells.json")));
const [header, ...lines] = String(gunzipSync(vector("rotterdam.csv.gz")))
	.trim()
	.split("\n")
	.map((line) => line.replaceAll('"', "").split(","));
const ROTTERDAM = lines.map((cells, row): Row => {
	const read = (name: string) => cells[header!.indexOf(name)]!;
	const numbers = ["death", "dtime", "nodes", "age", "grade", "hormon", "meno"].map((name) => [
		name,
		Number(read(name)),
	]);
	return { ...Object.fromEntries(numbers), size: read("size"), site: row % 3 };
});

const near = (value: number | null) =>
	value === null ? null : expect.closeTo(value, 8 - Math.ceil(Math.log10(Math.abs(value) || 1e-3)));
const interval = ([estimate, lower, upper]: number[]): Estimate => ({
	estimate: near(estimate!),
	lower: near(lower!),
	upper: near(upper!),
});
const test = ([statistic, pValue]: number[]) => ({ statistic: near(statistic!), pValue: near(pValue!) });
const refusal = (variant: string) => expect.objectContaining({ facts: expect.objectContaining({ variant }) });

/** Returns a group of 40 rows for each number of events. */
const listRows = (...events: number[]): Row[] =>
	events.flatMap((count, group) =>
		Array.from({ length: 40 }, (_, row) => ({
			ill: Number(row < count),
			ward: "abcd"[group]!,
			years: 1 + row / 8,
			half: row % 2,
		})),
	);
const RATES = { kind: "event_rates", formula: "ill ~ ward", personTime: "years" };
const TABLE = { kind: "two_by_two", formula: "ill ~ ward + strata(half)" };

describe("rates", () => {
	it.each<{ given: number[]; rate: number[]; ratio: number[]; pValue: number }>(R.pairs)(
		"equal poisson.test for $given",
		({ given, rate, ratio, pValue }) => {
			const [one, other] = [0, 2].map((at) => ({ events: given[at]!, time: given[at + 1]! }));
			expect(estimateRate(one!)).toEqual(interval(rate));
			expect(compareRates(one!, other!)).toEqual({ ratio: interval(ratio), pValue: near(pValue) });
		},
	);

	it.each([
		[
			"deaths",
			{ formula: "death ~ size", personTime: "dtime / 365.25", per: 1000, reference: { size: "20-50" } },
		],
		["nodes", { formula: "nodes ~ grade", personTime: "age" }],
		["sites", { formula: "death ~ site()", personTime: "dtime" }],
	])("equal R for the Rotterdam table's %s, also in blocks", { tags: "slow" }, (name, keys) => {
		const { all, rates, ratios, pValues } = R[name];
		for (const blockUnits of [undefined, 300]) {
			const { result } = publish<EventRates>(ROTTERDAM, { kind: "event_rates", ...keys }, { blockUnits });
			expect(result.rate).toEqual(interval(all));
			expect(result.groups.map(({ rate }) => rate)).toEqual(rates.map(interval));
			expect(result.groups.slice(1).map(({ ratio }) => ratio)).toEqual(ratios.map(interval));
			expect(result.groups.slice(1).map(({ pValue }) => pValue)).toEqual(pValues.map(near));
		}
	});

	it("print a group without events, and all records without groups", () => {
		const { text, csv } = publish(listRows(20, 0), [
			{ ...RATES, per: 100 },
			{ ...RATES, formula: "ill ~ 1" },
		]);
		expect(text).toContain("a | 40 | 20 | 138 | 14.5 (8.9 to 22.5) | reference");
		expect(text).toContain("b | 40 | 0 | 138 | 0.0 (0.0 to 2.7)");
		expect(text).toContain("All | 80 | 20 | 275 | 0.073 (0.044 to 0.112)");
		expect(csv).toContain("event_rates,rateRatio,ward,,b,,0,");
	});

	it("count a status of 1 or 2 as Surv() does", () => {
		const rows = listRows(20, 15).map((row) => ({ ...row, ill: Number(row.ill) + 1 }));
		expect(publish(rows, RATES).result).toMatchObject({ events: 35, eventLevel: "2" });
	});

	it.each([
		["not_counts", { formula: "I(years / 2) ~ ward" }],
		["negative_person_time", { personTime: "years - 2" }],
		["rare_value", { where: "ward = 'b'", formula: "ill ~ 1" }],
	])("are refused for %s", (variant, keys) => {
		expect(() => publish(listRows(20, 9), { ...RATES, ...keys })).toThrow(refusal(variant));
	});
});

describe("two-by-two tables", () => {
	const pooled = ({ oddsRatio, test: association, homogeneity }: Record<string, number[]>) => ({
		oddsRatio: interval(oddsRatio!),
		test: test(association!),
		homogeneity: test(homogeneity!),
	});
	function expectAsInR(group: ExposureGroup | undefined, inR: typeof R) {
		const measures = Object.entries<number[]>(inR.crude).map(([name, values]) => [name, interval(values)]);
		const crude = { ...Object.fromEntries(measures), test: { pValue: near(inR.crudeP) } };
		expect(group).toMatchObject({ crude, mantelHaenszel: pooled(inR) });
	}

	it.each<typeof R>(R.made)("equal mantelhaen.test and metafor for $strata", (inR) => {
		expect(poolStrata(inR.strata)).toMatchObject(pooled(inR));
	});

	it("equal R for the Rotterdam table, also in blocks", { tags: "slow" }, () => {
		const run = (formula: string, blockUnits?: number) =>
			publish<TwoByTwo>(
				ROTTERDAM,
				{ kind: "two_by_two", formula, ...(formula.includes("size") && { reference: { size: "<=20" } }) },
				{ blockUnits },
			);
		expectAsInR(run("death ~ hormon + strata(meno, I(nodes > 3))").result.groups[1], R.hormon);

		const { result, text } = run("death ~ size + strata(site())", 300);
		for (const at of [0, 1]) expectAsInR(result.groups[at + 1], R.size[at]);
		expect(text).toContain(">50 versus <=20 | Mantel-Haenszel odds ratio (strata: 3) | ");
	});

	it("have no infinite ratio, and no Mantel-Haenszel estimate without strata", () => {
		const { result, text } = publish<TwoByTwo>(listRows(0, 20), { ...TABLE, formula: "ill ~ ward" });
		expect(result.groups[1]).toMatchObject({
			crude: { riskRatio: { estimate: null }, oddsRatio: { estimate: null } },
		});
		expect(text).toContain("b versus a | Risk difference, percentage points | 50.0 (34.5 to 65.5)");
		expect(text).not.toContain("Mantel");
	});

	it("are refused before any outcome is counted if a stratum has few of one group", () => {
		const withCell = (size: number) =>
			listRows(20, 20).map((row, at) => ({ ...row, half: at < 40 ? Number(at < size) : row.half! }));
		expect(() => publish(withCell(9), TABLE)).toThrow(refusal("small_stratum"));
		expect(publish(withCell(10), TABLE).text).toContain("(strata: 2)");
	});
});

describe("small cells", () => {
	it.each([
		[
			[20, 9, 12, 30],
			[null, null, null, null],
		],
		[
			[20, 10, 12, 30],
			[20, 10, 12, 30],
		],
		[
			[20, 3, 0, 30],
			[null, null, null, null],
		],
		[
			[20, 12, 31, 30],
			[null, null, null, null],
		],
	])("among the events %j leave %j", (events, shown) => {
		for (const analysis of [RATES, TABLE]) {
			const { result } = publish<EventRates | TwoByTwo>(listRows(...events), analysis);
			expect(result.groups.map((group) => group.events)).toEqual(shown);
			for (const group of result.groups.filter((one) => one.events === null || shown[0] === null)) {
				expect(group).not.toHaveProperty("crude");
				expect((group as EventRates["groups"][0]).ratio?.estimate ?? null).toBeNull();
			}
		}
	});

	it("are found in any group, with or without the event", async () => {
		const setting = { smallestCell: 10 } as StudySetting;
		const groups = fc.array(fc.tuple(fc.nat(25), fc.nat(25)), { minLength: 2, maxLength: 6 });
		const property = fc.property(groups, (units) => {
			const isSafe = (count: number) => count === 0 || count >= 10;
			expect(hasSmallGroup(Float64Array.from(units.flat()), true, setting)).toBe(!units.flat().every(isSafe));
		});
		await fc.assert(property, { seed: 1 });
	});

	it("do not follow from a wider group of another analysis", () => {
		const rows = listRows(12, 20, 25, 5);
		const wider = { kind: "two_by_two", formula: "ill ~ I(ward %in% c('c', 'd'))" };
		expect(publish(rows, RATES).text).toContain("c | 40 | * |");
		for (const analysis of [RATES, TABLE]) {
			const { text, csv } = publish(rows, [analysis, wider]);
			expect(text).toContain("yes | 80 | 30 |");
			expect(text).toContain("c | 40 | * |");
			expect(text + csv).not.toMatch(/[ ,]25[ ,]/);
		}
		expect(publish(rows, [RATES, wider]).text).toContain("All | 160 | 62 |");
	});

	it("do not follow from a Mantel-Haenszel estimate", () => {
		const { result, text } = publish<TwoByTwo>(listRows(20, 4), TABLE);
		expect(result.groups[1]!.mantelHaenszel).toEqual({
			oddsRatio: { estimate: null, lower: null, upper: null },
			strata: 2,
		});
		expect(text).toContain("(strata: 2) | * | *");
	});

	it("include the records of a group that have any person-time", () => {
		const followed = (count: number) =>
			listRows(20, 20).map((row, at) => (at < 40 - count ? { ...row, years: 0 } : row));
		expect(() => publish(followed(9), RATES)).toThrow(refusal("few_followed"));
		expect(publish(followed(10), RATES).text).toContain("a | 40 | 20 | 53.1 |");
	});

	it("are counted in persons, whose further records get a warning", () => {
		const rows = listRows(20, 18, 24).map((row, at) => ({ ...row, id: Math.floor(at / 2) }));
		const { result } = publish<EventRates>(rows, RATES);
		expect(result.groups.map(({ events }) => events)).toEqual([null, null, null]);
		expect(result.warnings).toMatchObject([{ code: "study.repeated_persons" }]);
	});

	it("hide what differs from another analysis by a few records", () => {
		for (const analysis of [RATES, TABLE]) {
			const { text, csv } = publish(listRows(20, 25), [analysis, { ...analysis, where: "years > 1" }]);
			expect(text).toContain("b | * | * | *");
			expect(text + csv).not.toMatch(/[ ,](19|24|39|78)[ ,]/);
		}
	});
});

describe("a job", () => {
	const formula = "cens ~ horTh + strata(site())";

	it.each([
		["cens ~ horTh + tgrade", "Only one grouping term is allowed"],
		["cens ~ horTh * tgrade", "Write a column"],
		["cens ~ log(age)", "has no levels"],
		["cens ~ strata(tgrade)", "has no exposure"],
		["cens ~ horTh + strata(horTh)", "twice"],
		["Surv(time, cens) ~ horTh", "does not accept a Surv()"],
		["pnodes ~ horTh", "must have two values"],
	])("with %s is invalid", (own, message) => {
		expect(() => finishedStudy([{ kind: "two_by_two", formula: own }])).toThrow(message);
	});

	it("discloses each organization's own tables, and has no private form", { tags: "slow" }, () => {
		const analyses = [{ kind: "two_by_two", formula }];
		const { job, answer } = finishedStudy(analyses);
		expect(answer.analyses[0]).toMatchObject({ records: 686, events: 299 });
		expect(studies.disclosure(job).items.find(({ id }) => id === "model_sums")).toMatchObject({
			showsOwnTotals: true,
			what: expect.stringContaining("the count in every cell of every stratum"),
		});
		expect(() => finishedStudy(analyses, 1)).toThrow("no differentially private form");
	});

	it("is sent to a stratified logistic model if an organization's table is small", {
		tags: "slow",
	}, () => {
		const analyses = [{ kind: "two_by_two", formula: "cens ~ horTh + strata(tgrade, site(), I(age > 60))" }];
		const { job, answer } = finishedStudy(analyses);
		expect(showStudyAnswer(job, answer).analyses[0]).toMatchObject({
			refused: {
				reason: expect.stringContaining("each organization's own tables"),
				remedy: { kind: "glm", formula: "cens ~ horTh + tgrade + strata(site()) + I(age > 60)" },
			},
		});
	});

	it("merges a rare level on request", { tags: "slow" }, () => {
		const rates = {
			kind: "event_rates",
			formula: "cens ~ tgrade",
			personTime: "time",
			where: "tgrade <> 'I' OR pnodes > 8",
		};
		const { answer } = finishedStudy([rates, { ...rates, smallLevels: "merge" }]);
		expect(answer.analyses).toMatchObject([
			{ refused: { facts: { canMerge: true } } },
			{ groups: [{ group: "I + II" }, { group: "III" }] },
		]);
	});

	it("is flagged by the local trial only if it singles out a few records", {
		tags: "slow",
	}, async () => {
		const table = TABLES.gbsg2!;
		const analyses = [
			{ kind: "event_rates", formula: "cens ~ tgrade", personTime: "time / 365.25" },
			{ kind: "two_by_two", formula: "cens ~ horTh + strata(tgrade)" },
		];
		const tryWith = async (...more: object[]) =>
			(await tryOn(table, jobOf(schemaOf(table), { analyses: [...analyses, ...more] }))).findings;
		expect(await tryWith()).toEqual([]);
		for (const one of analyses) expect(await tryWith({ ...one, where: "age > 21" })).not.toEqual([]);
	});
});
