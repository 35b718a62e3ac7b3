import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { MAX_CLUSTERS } from "#src/data/features/clusterColumns.ts";
import { studyDisclosure } from "#src/techniques/study/disclosure.ts";
import { studyOf } from "#src/techniques/study/job/analyses.ts";
import { jobOf, schemaOf } from "../trial/trying.ts";
import { dealTable, fitOn, jobOn, makeHospitals, model } from "./hospitals.ts";

const CASES: {
	table: string;
	spec: { formula: string };
	estimates: number[];
	errors: number[];
	deviation?: number;
}[] = JSON.parse(readFileSync(new URL("../../../../vectors/study/clusters.json", import.meta.url), "utf8"));
const many = (count: number, size = 20) => new Array<number>(count).fill(size);
const TWELVE = makeHospitals(many(12));
const SURVIVAL = "Surv(days, died) ~ x";

describe.each([
	["in memory", undefined],
	["streamed", 37],
])("hospitals within nodes, %s, equal R", (_, blockUnits) => {
	it.each(CASES)("$table: $spec.formula", ({ table, spec, estimates, errors, deviation }) => {
		const { coefficients, randomIntercepts } = fitOn(dealTable(table), spec, { blockUnits });

		// lme4 differentiates numerically.
		const digits = deviation === undefined ? 6 : 4;
		expect(coefficients).toHaveLength(estimates.length);
		for (const [j, { estimate, standardError }] of coefficients.entries()) {
			expect((estimate! - estimates[j]!) / errors[j]!).toBeCloseTo(0, digits);
			expect(standardError! / errors[j]!).toBeCloseTo(1, digits);
		}
		expect(randomIntercepts?.standardDeviation ?? 0).toBeCloseTo(deviation ?? 0, 4);
	});
});

describe("a model with hospitals", () => {
	it.each(["(1 | h)", "strata(h)", "cluster(h)"])(
		"with %s drops rows without a label, after `where`",
		(term) => {
			const table = { ...TWELVE, h: TWELVE.h!.map((at) => (at === 11 ? null : at)), number: TWELVE.h! };
			const fit = fitOn(table, model(`y ~ x + ${term}`, { where: "number > 0" }));
			expect(fit.randomIntercepts ?? fit.clusterStrata ?? fit.errorClusters).toMatchObject({
				column: "h",
				clusters: 10,
			});
			expect(fit.flow?.dropped).toMatchObject([
				{ records: 20, reasons: [{ cause: "missing", subject: "h" }] },
			]);
		},
	);

	it.each(["y ~ x + (1 | h)", "y ~ x + strata(h) + cluster(h)", `${SURVIVAL} + strata(h)`])(
		"takes a listed category, in any order of rows: %s",
		(formula) => {
			const listed = Object.entries({ ...TWELVE, h: TWELVE.h!.map((at) => `H${at}`) });
			const mixed = Object.fromEntries(
				listed.map(([name, cells]) => [name, cells.map((_, row) => cells[(77 * row) % 240]!)]),
			);
			const [one, other] = [TWELVE, mixed].map((table) => fitOn(table, model(formula)).coefficients.at(-1)!);
			expect(other!.statistic).toBeCloseTo(one!.statistic!, 6);
		},
	);

	it.each([{}, { step: 50 }])("clusters errors under a common baseline as for persons: %j", (keys) => {
		const spec = (term: string) => model(SURVIVAL + term, { baseline: "common", ...keys });
		const id = TWELVE.h!.map((_, row) => row >> 1);
		const [byPerson, byCluster] = ["", " + cluster(h)"].map(
			(term) => fitOn({ ...TWELVE, id, h: id }, spec(term), { blockUnits: 9 }).covariance[0]![0]!,
		);
		expect(byCluster! / byPerson!).toBeCloseTo(120 / 119, 7);
	});

	it.each([
		[29, ["study.few_clusters"]],
		[30, []],
	])("has G − 1 degrees of freedom, and warns below 30: %i", (clusters, codes) => {
		const fit = fitOn(makeHospitals(many(clusters, 4)), model("died ~ x + cluster(h)"));
		expect(fit.degreesOfFreedom).toBe(clusters - 1);
		expect(fit.warnings.map(({ code }) => code)).toEqual(codes);
	});

	it("is refused past the limit of clusters", () => {
		const fitAtOneNode = (clusters: number) => {
			const table = makeHospitals(many(clusters, 1));
			return fitOn({ ...table, node: many(clusters, 0) }, model("y ~ x + cluster(h)"));
		};
		expect(fitAtOneNode(MAX_CLUSTERS).errorClusters?.clusters).toBe(MAX_CLUSTERS);
		expect(() => fitAtOneNode(MAX_CLUSTERS + 1)).toThrow("more than 5000 clusters");
	});

	it.each([
		["y ~ x", "(1 | h)"],
		["y ~ x", "strata(h)"],
		[SURVIVAL, "strata(h)"],
		[SURVIVAL, "cluster(h)"],
		["y ~ x", "cluster(site())"],
	])("is in the statement: %s + %s", (start, term) => {
		const statement = JSON.stringify(studyDisclosure(jobOn(TWELVE, model(`${start} + ${term}`))));
		expect(statement).toContain(`with ${term},`);
		expect(statement).toContain(`because of ${term},`);
		expect(statement).not.toContain("because of site()");
	});
});

describe("the guards of clusters", () => {
	it.each([
		["y ~ x + (1 | h)", [...many(8), 5, 5], [...many(8), 5, 4], "small clusters together"],
		["y ~ x + (1 | h)", [...many(8), 5, 5], [...many(7), 5, 5], "one of only 9"],
		[
			"y ~ x + (1 | h)",
			[9, 9, 4, 9, 9, 3, 9, 9, 3, 9],
			[9, 9, 3, 9, 9, 3, 9, 9, 3, 9],
			"an organization has",
		],
		["y ~ x + (1 | h)", [...many(30, 1), 11], [...many(30, 1), 10], "more complete records than"],
		["y ~ x + cluster(h)", [...many(9), 1], [...many(8), 9], "fewer than 10 clusters"],
		["y ~ x + cluster(h)", [20, 20], [40], "two clusters"],
		["died ~ x + cluster(site())", [60, 60, 60], [60, 60, 15], "a particular level or value"],
		[`${SURVIVAL} + strata(h)`, [...many(30, 1), 10], [...many(30, 1), 9], "compares outcomes"],
	])("pass %s at %j, and refuse %j before any fit", (formula, allowed, refused, reason) => {
		expect(fitOn(makeHospitals(allowed), model(formula)).coefficients).not.toEqual([]);

		const sums: string[] = [];
		expect(() => fitOn(makeHospitals(refused), model(formula), { onSum: (name) => sums.push(name) })).toThrow(
			reason,
		);
		expect(sums.join()).not.toMatch(/start|flow/);
	});

	it("count persons", () => {
		const table = makeHospitals([40, 40, 40, 18]);
		expect(() =>
			fitOn({ ...table, id: table.h!.map((_, row) => row >> 1) }, model("y ~ x + (1 | h)")),
		).toThrow("one of only 4");
	});
});

describe("before approval, a study refuses", () => {
	it.each([
		["y ~ x + h", {}, "stay at each organization"],
		["y ~ x", { where: "h is null" }, "where"],
		["y ~ x + (1 | h) + cluster(h)", {}, "Remove either"],
		["y ~ x + cluster(h) + cluster(site())", {}, "Only one cluster() term"],
		["y ~ x:cluster(h)", {}, "interaction"],
		["y ~ x + cluster(hh)", {}, 'no cluster column "hh"'],
		["y ~ site() + cluster(site())", {}, "Write strata(site())"],
		["y ~ x + cluster(h)", { errors: "model" }, "implies robust standard errors"],
		[`${SURVIVAL} + strata(h)`, { impute: true }, "does not support imputation"],
		[`${SURVIVAL} + strata(h)`, { baseline: "common" }, "its own baseline"],
		["y ~ x + cluster(h)", { kind: "meta_analysis" }, "glm or cox"],
		["died ~ x + cluster(h)", { kind: "propensity", name: "p" }, "glm or cox"],
	])("%s %j", (formula, keys, advice) => {
		expect(() => jobOn(TWELVE, model(formula, keys))).toThrow(advice);
	});

	it.each(["(1 | h)", "strata(h)", "cluster(h)"])("%s for an undeclared column, or with noise", (term) => {
		const spec = model(`y ~ x + ${term}`);
		expect(() => jobOf(schemaOf(TWELVE), { analyses: [spec] })).toThrow("add `clusters: [h]` to the schema");

		const privacy = { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 } as const;
		expect(() => studyOf({ ...jobOn(TWELVE, spec), privacy })).toThrow("no differentially private form");
	});
});

describe("listed labels", () => {
	const LISTED = { ...TWELVE, h: TWELVE.h!.map((at) => `H${Math.floor(Number(at) / 3)}`) };

	it("are other strata at each node", () => {
		const formula = `${SURVIVAL} + strata(h)`;
		expect(() => jobOn(LISTED, model(formula, { baseline: "common" }))).toThrow("its own baseline");
		expect(fitOn(LISTED, model(formula)).clusterStrata?.clusters).toBe(12);
	});

	it.each(["h", "factor(h)", "x:h"])("have no clustered error in %s", (term) => {
		expect(() => jobOn(LISTED, model(`y ~ ${term} + cluster(h)`))).toThrow(
			"cannot be computed for the coefficients of the clusters",
		);
	});

	it("may define an exposure", () => {
		expect(fitOn(LISTED, model("y ~ I(h == 'H1') + cluster(h)")).errorClusters?.clusters).toBe(12);
	});
});

describe("clusters that strata leave without a score", () => {
	it.each(["y ~ x", "died ~ x", SURVIVAL])("do not hide a small one in %s", (start) => {
		const fitWith = (sizes: number[]) =>
			fitOn(makeHospitals([...sizes, ...many(25, 1)]), model(`${start} + strata(h) + cluster(h)`));
		expect(() => fitWith([...many(8), 8])).toThrow("fewer than 10 clusters");

		const { errorClusters, warnings } = fitWith([...many(9), 8]);
		expect(errorClusters?.clusters).toBe(35);
		expect(warnings[0]?.message).toContain("There are only 10 clusters that");
	});

	it.each([SURVIVAL, "died ~ x + strata(site())"])("give no error of 0 in %s", (start) => {
		const died = TWELVE.died!.map((own, row) => (TWELVE.node![row] === 0 ? own : 0));
		expect(() => fitOn({ ...TWELVE, died }, model(`${start} + cluster(site())`))).toThrow("two clusters");
	});
});
