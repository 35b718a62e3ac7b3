import { describe, expect, test } from "vitest";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { type Columns, expectAsInR, fitOf, inR, START_STOP, tableOf } from "../terms/tables.ts";

const FORMULA = "Surv(start, stop, event) ~ age + transplant";

describe("Surv(start, stop, event)", () => {
	test.each(START_STOP)("agrees with coxph: %s", (name, table, formula, keys) => {
		const fit = fitOf(table, formula, keys);
		expectAsInR(fit, name);
		expect(fit.errors).toBe(table.setting.hasPersons ? "clustered" : "model");
		expect(fit.logLikelihood).toBeCloseTo(inR.fits[name]!.logLikelihoods[1]!, 5);
		expect(fit.concordance).toBeCloseTo(inR.fits[name]!.concordance[0]!, 8);
		expectAsInR(fitOf(table, formula, keys, { blockUnits: 7 }), name);
	});

	test.each([
		["negative", () => -1],
		["equal to the stop", (stop: number) => stop],
		["after the stop", (stop: number) => stop + 1],
		["above its bound", (stop: number) => Math.max(stop - 0.5, 400.5)],
	])("drops a row whose start is %s", (_, startOf) => {
		const fitWith = (start: (stop: number) => number) => {
			const change = (columns: Columns) => ({
				start: columns.start!.map((own, row) => (row % 9 === 0 ? start(columns.stop![row]!) : own)),
			});
			return fitOf(tableOf("heart", { change, bounds: { start: [0, 400] } }), FORMULA);
		};
		const { coefficients } = fitWith(() => Number.NaN);
		const warnings = [{ code: "study.bad_starts", message: expect.stringContaining("20 records") }];
		expect(fitWith(startOf)).toMatchObject({ dropped: 20, coefficients, warnings });
	});

	test("censors a stop above its bound", () => {
		const fit = fitOf(tableOf("heart", { bounds: { stop: [0, 60] } }), FORMULA);
		expectAsInR(fit, "heartHorizon");
		expect(fit.warnings.map(({ code }) => code)).toEqual(["study.late_times", "study.bad_starts"]);
	});

	test.each(["per_site", "common"])(
		"drops the rows that start after the horizon, with baseline %s",
		(baseline) => {
			const keys = { horizon: 30, baseline };
			const change = ({ start }: Columns) => ({ start: start!.map((own) => (own < 30 ? own : Number.NaN)) });
			const { coefficients, records, dropped } = fitOf(tableOf("heart", { change }), FORMULA, keys);
			const flow = {
				dropped: [{ reasons: [{ cause: "after_horizon", subject: "start" }], records: dropped }],
			};
			expect(fitOf(tableOf("heart"), FORMULA, keys)).toMatchObject({ coefficients, records, flow });
		},
	);

	test("refuses a term that depends on the time alone", () => {
		const change = ({ id }: Columns) => ({
			late: id!.map((_, row) => row % 2),
			start: id!.map((_, row) => (row % 2) * 100),
			stop: id!.map((own, row) => (row % 2) * 100 + 1 + ((7 * own) % 99)),
		});
		for (const blockUnits of [undefined, 50])
			expect(() => fitOf(tableOf("heart", { change }), `${FORMULA} + late`, {}, { blockUnits })).toThrow(
				'"late" is constant among the records at risk',
			);
	});

	test("is refused with a step, and with noise", () => {
		const table = tableOf("heart");
		expect(() => fitOf(table, FORMULA, { baseline: "common", step: 100 })).toThrow("cannot use `step`");
		const spec = KINDS.cox.keys.parse({ kind: "cox", formula: FORMULA });
		expect(() => KINDS.cox.private!(spec, table.setting, undefined)).toThrow("start times");
	});
});
