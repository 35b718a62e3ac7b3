import { describe, expect, test } from "vitest";
import type { CoxFit } from "#src/techniques/study/contract/answer.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { type Case, type Columns, fitOf, inR, START_STOP, tableOf } from "../terms/tables.ts";
import { gbsg2 } from "./tables.ts";

const SPLINE = "ns(age, knots = c(45, 60), Boundary.knots = c(35, 70))";
const LUNG = "Surv(time, status) ~ age + sex";
const TESTED = { proportionalHazardsTest: true };

function expectAsCoxZph({ proportionalHazards }: CoxFit, name: string): void {
	const { transform, terms, global } = proportionalHazards!;
	const statistics = [...terms.map(({ test }) => test), global].map((test) => test!.statistic);
	expect(statistics).toEqual(
		inR.fits[name]![transform as "identity" | "log"].map((value) => expect.closeTo(value, 4)),
	);
}

describe("the test of proportional hazards", () => {
	test.each<Case>([
		...START_STOP,
		["gbsg2", gbsg2(), `Surv(time, cens) ~ horTh + tgrade + ${SPLINE} + pnodes`, {}],
	])("agrees with cox.zph: %s", (name, table, formula, keys) => {
		expectAsCoxZph(fitOf(table, formula, { ...keys, ...TESTED }), name);
		expectAsCoxZph(
			fitOf(table, formula, { ...keys, proportionalHazardsTest: "log" }, { blockUnits: 50 }),
			name,
		);
	});

	test("agrees with many ties, and names terms as R does", () => {
		const { setting, tables } = gbsg2();
		const inYears = tables.map((table) => {
			const values = (name: string) =>
				name === "time" ? table.values(name).map((days) => Math.ceil(days / 365)) : table.values(name);
			return { ...table, values, codes: values };
		});
		const fit = fitOf({ setting, tables: inYears }, "Surv(time, cens) ~ horTh * tgrade + pnodes", TESTED);
		expectAsCoxZph(fit, "tied");
		const degrees = fit.proportionalHazards!.terms.map(({ term, test }) => [term, test!.degreesOfFreedom[0]]);
		expect(Object.fromEntries(degrees)).toEqual({ horTh: 1, tgrade: 2, pnodes: 1, "horTh:tgrade": 2 });
	});

	test.each<[string, unknown, (time: number, row: number) => number]>([
		["logarithm is undefined", "log", (time, row) => (row === 0 ? 0 : time)],
		["at the same time", true, () => 100],
	])("keeps the fit, and warns of: %s", (reason, proportionalHazardsTest, timeOf) => {
		const change = ({ time }: Columns) => ({ time: time!.map(timeOf) });
		const fit = fitOf(tableOf("lung", { change }), LUNG, { proportionalHazardsTest });
		expect(fit.coefficients).toHaveLength(2);
		expect(fit).not.toHaveProperty("proportionalHazards");
		expect(fit.warnings).toMatchObject([
			{ code: "study.untested_hazards", message: expect.stringContaining(reason) },
		]);
	});

	test("has no result for a term that varies at only one event time", () => {
		const change = ({ time, id }: Columns) => ({
			time: time!.map((own) => Math.max(own, 200)),
			early: id!.map((own, row) => (time![row]! <= 200 ? (own % 2) * 2 - 1 : 0)),
		});
		const fit = fitOf(tableOf("lung", { change, bounds: { early: [-1, 1] } }), `${LUNG} + early`, TESTED);
		expect(fit.proportionalHazards!.terms.map(({ test }) => test !== undefined)).toEqual([true, true, false]);
		expect(fit.proportionalHazards).not.toHaveProperty("global");
	});

	test("is refused where it is not exact, and is disclosed", () => {
		const table = tableOf("lung");
		expect(() => fitOf(table, LUNG, { proportionalHazardsTest: "rank" })).toThrow("identity, log or km");
		expect(() => fitOf(table, LUNG, { ...TESTED, ridge: 1 })).toThrow(
			"cannot be combined with `baseline: common` or `ridge`",
		);
		expect(() => fitOf(table, LUNG, { ...TESTED, baseline: "common", step: 300 })).toThrow(
			"cannot be combined with `baseline: common`",
		);

		const spec = KINDS.cox.keys.parse({ kind: "cox", formula: LUNG, ...TESTED });
		expect(() => KINDS.cox.private!(spec, table.setting, undefined)).toThrow("proportionalHazardsTest");
		expect(KINDS.cox.reveals(spec, table.setting).join()).toContain("to test proportional hazards");
	});
});
