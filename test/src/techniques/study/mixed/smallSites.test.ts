import { describe, expect, it } from "vitest";
import type { Table } from "../trial/trying.ts";
import { fitOn, makeHospitals, model } from "./hospitals.ts";

const TINY = makeHospitals([60, 60, 3]);
const withLast = (column: string, cell: number | null): Table => ({
	...TINY,
	[column]: TINY[column]!.map((own, row) => (row < 120 ? own : cell)),
});
const SURVIVAL = "Surv(days, died) ~ x";
const CURVES = { kind: "kaplan_meier", time: "days", event: "died" };

describe.each([
	["one row", makeHospitals([60, 60, 1]), 121],
	["no event", withLast("died", 0), 123],
	["no complete row", withLast("died", null), 120],
])("a site with %s stays in", (_, table, records) => {
	it.each([
		model("died ~ ns(x, 2)", { errors: "robust" }),
		model("y ~ died + strata(site())"),
		model("died ~ x + strata(site())"),
		model("died ~ x + strata(h)", { family: "poisson" }),
		model(SURVIVAL, { proportionalHazardsTest: true }),
		model(`${SURVIVAL} + strata(h)`),
		model(SURVIVAL, { baseline: "common" }),
		model("died ~ x", { kind: "propensity", name: "p" }),
		CURVES,
	])("%j", (spec) => {
		for (const blockUnits of [undefined, 50])
			expect(fitOn(table, spec, { blockUnits }).records).toBe(records);
	});

	it("an imputed Cox model, even without a known value", () => {
		const x = table.x!.map((own, row) => (row % 5 === 0 || row >= 120 ? null : own));
		expect(fitOn({ ...table, x }, model(SURVIVAL, { impute: { copies: 5 } })).records).toBe(records);
	});
});

describe("a refusal because of a small site names a model that works", () => {
	it.each([
		["died ~ site() + x", {}, "died ~ x + strata(site())"],
		["y ~ 0 + x * factor(site())", {}, "y ~ x + strata(site())"],
		["y ~ (x + site())^2", {}, "y ~ (x) + strata(site())"],
		["y ~ site()", {}, "y ~ 1"],
		["y ~ x + (1 | site)", {}, "y ~ x + strata(site())"],
		["y ~ x + (1 | h)", {}, "y ~ x + strata(h)"],
		["y ~ x + cluster(site())", {}, "y ~ x + strata(site())"],
		["y ~ x + strata(h) + cluster(h)", {}, "y ~ x + strata(h)"],
		[`${SURVIVAL} + cluster(h)`, {}, `${SURVIVAL} + strata(h)`],
		["died ~ x + site()", { kind: "propensity", name: "p" }, "died ~ x"],
		["y ~ x + site() + (1 | h)", {}, "y ~ x + strata(site())"],
		["y ~ x + site() + cluster(h)", {}, "y ~ x + strata(site())"],
		["y ~ x + site()", { impute: true }, "y ~ x"],
	])("%s %j", (formula, keys, nearest) => {
		const message = expect.toSatisfy((text: string) =>
			text.endsWith(`closest permitted model is: ${nearest}`),
		);
		expect(() => fitOn(TINY, model(formula, keys))).toThrow(
			expect.objectContaining({ code: "study.disclosive", message }),
		);
		expect(fitOn(TINY, model(nearest, keys)).records).toBe(123);
	});

	const refusalOf = (table: Table, formula: string) => {
		try {
			return `Fitted ${fitOn(table, model(formula)).formula}`;
		} catch (error) {
			return (error as Error).message;
		}
	};

	it.each([
		"y ~ x + beds + (1 | h)",
		"y ~ beds + (1 | site)",
		"y ~ beds + cluster(h)",
		`${SURVIVAL} + beds + cluster(h)`,
	])("for a term that describes the clusters: %s", (formula) => {
		const table = { ...TINY, beds: TINY.h! };
		const [, plain = "", baseline] =
			/fit `(.*?)`(?: with `baseline: (\w+)`)?/.exec(refusalOf(table, formula)) ?? [];
		const { coefficients } = fitOn(table, model(plain, baseline ? { baseline } : {}));
		expect(coefficients.at(-1)?.term).toBe("beds");
	});

	it.each([
		["y ~ x + site() + (1 | h)", [40, 40, 40, 3], "y ~ x + strata(h)"],
		["y ~ x + site() + cluster(h)", [40, 40, 40, 3], "y ~ x + strata(h)"],
		[`${SURVIVAL} + strata(h, y > 1)`, new Array(90).fill(1), `${SURVIVAL} + strata(y > 1)`],
	])("beside other terms: %s", (formula, sizes, nearest) => {
		const table = makeHospitals(sizes);
		expect(refusalOf(table, formula).split("is: ")[1]).toBe(nearest);
		expect(refusalOf(table, nearest)).toBe(`Fitted ${nearest}`);
	});

	it("with clustered errors, if the clusters are many", () => {
		const table = makeHospitals([...new Array(9).fill(20), 3]);
		const formula = "y ~ x + cluster(h)";
		expect(refusalOf(table, "y ~ x + (1 | h)")).toContain(`fit \`${formula}\`.`);
		expect(refusalOf(table, formula)).toBe(`Fitted ${formula}`);
	});

	it("with the keys to change", () => {
		expect(() => fitOn(TINY, model(`${SURVIVAL} + site()`, { baseline: "common" }))).toThrow(
			`with \`baseline: per_site\`, is: ${SURVIVAL}`,
		);
		expect(() => fitOn(TINY, model("y ~ x + (1 | site)", { reml: false }))).toThrow("without `reml`");
		expect(() => fitOn(TINY, { ...CURVES, by: "site()" })).toThrow("remove `by`");
	});
});
