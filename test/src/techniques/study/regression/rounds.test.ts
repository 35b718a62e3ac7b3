import { describe, expect, it } from "vitest";
import type { ExactSum, Steps } from "#src/techniques/study/contract/analysis.ts";
import { alongside, pastGuards } from "#src/techniques/study/contract/composition.ts";
import { coxKind } from "#src/techniques/study/cox/kind.ts";
import { runExact, splitStudy } from "../harness.ts";
import { fitOn, makeHospitals, model } from "../mixed/hospitals.ts";
import { sequence } from "../survival/tables.ts";
import { studyOf } from "../survival/timeToEvent.ts";

const TABLE = makeHospitals([100, 100, 100]);

function listSums(spec: object, table = TABLE): string[] {
	const names: string[] = [];
	fitOn(table, spec, { onSum: (name) => names.push(name) });
	return names;
}

describe("the rounds of an analysis", () => {
	it("are the four guards and one more for a linear model", () => {
		expect(listSums(model("y ~ x + died"))).toEqual([
			"units",
			"counts",
			"moments 1",
			"sides",
			"fit start 1 + null deviance + cohort flow",
		]);
	});

	it.each([
		[model("died ~ x + y"), 8],
		[model("days ~ x", { family: "poisson" }), 9],
		[model("Surv(days, died) ~ x + y"), 11],
		[{ kind: "kaplan_meier", time: "days", event: "died", revealTimes: true }, 2],
		[{ kind: "kaplan_meier", time: "days", event: "died" }, 12],
	])("of %j are at most %i", (spec, rounds) => {
		expect(listSums(spec).length).toBeLessThanOrEqual(rounds);
	});

	it("choose the intervals of a Cox model's baseline after the guards, beside the fit and its summary", () => {
		const table = {
			time: sequence(300, (row) => row + 1),
			event: sequence(300, (row) => Number(row % 4 > 0)),
			x: sequence(300, Math.sin),
		};
		const { setting, tables } = studyOf(table);
		const names: string[] = [];
		runExact(coxKind.exact({ kind: "cox", formula: "Surv(time, event) ~ x" }, setting), tables, {
			onSum: (name) => names.push(name),
		});

		expect(names.indexOf("partial likelihood start 1 + follow-up 1")).toBe(names.indexOf("sides") + 1);
		expect(names).toContainEqual(expect.stringMatching(/^summary \+ /));
		expect(names.slice(-2)).toEqual(["first events", "baseline hazard"]);
	});

	it.each(["near ~ x", "died ~ x + near"])("repeat a linear fit whose rounding matters: %s", (formula) => {
		const near = TABLE.x!.map((x, row) => Number(x) + 0.003 * Number(TABLE.y![row]));
		expect(listSums(model(formula, { family: "gaussian" }), { ...TABLE, near })).toContain("fit step 1");
	});

	it.each(["x", "0 + x"])("repeat a null deviance that an offset makes small: %s", (terms) => {
		const before = TABLE.days!.map((days) => 1e5 * Number(days));
		const after = before.map((own, row) => own + Number(TABLE.y![row]));
		const { nullDeviance } = fitOn({ ...TABLE, before, after }, model(`after ~ ${terms} + offset(before)`));
		expect(nullDeviance).toBeCloseTo(fitOn(TABLE, model(`y ~ ${terms}`)).nullDeviance!, 5);
	});

	it.each([
		[1, 1],
		[1e9, 2],
	])("keep counts exact beside a value of %d spans", (value, rounds) => {
		function* add(span: ExactSum["span"], own: number): Steps<ExactSum, number> {
			return (yield { name: "sum", length: 1, span, local: () => Float64Array.of(own) })[0]!;
		}
		const steps = () => alongside(pastGuards(add(1, value)), add("counts", 7), 3);
		expect(runExact({ maxSums: rounds, maxLength: 4, steps }, splitStudy([]).tables)[1]).toBe(21);
	});
});
