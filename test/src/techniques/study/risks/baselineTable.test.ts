import { expect, it } from "vitest";
import { presentBaseline } from "#src/techniques/study/cox/baselineSection.ts";
import { lung, run } from "./cases.ts";

const times = [10, 20, 30, 40, 50, 60, 70];
const cumulative = times.map((time) => time / 100);

it("a report shows five points of a baseline hazard, with the last one and the center", () => {
	const { tables, notes } = presentBaseline({ center: -1.5, strata: [{ times, cumulative }] });
	expect(tables[0]!.rows.map(([, time]) => time)).toEqual(["20", "30", "50", "60", "70"]);
	expect(tables[0]!.rows.at(-1)).toEqual(["-1.5000", "70", "0.7000", "0.4966"]);
	expect(notes).toEqual([expect.stringContaining("c = -1.5000")]);
});

it("a report shows each stratum's baseline at the times that were asked for", () => {
	const atTimes = [{ time: 25, cumulative: 0.26, variance: 0.01, means: [] }];
	const strata = [
		{ stratum: "sex=f", times, cumulative, atTimes },
		{ stratum: "sex=m", times: [15], cumulative: [1], atTimes: [] },
	];
	expect(presentBaseline({ center: 0, strata }).tables[0]!.rows).toEqual([
		["sex=f", "0.0000", "25", "0.2600", "0.7711"],
		["sex=m", "0.0000", "15", "1.0000", "0.3679"],
	]);
});

it("a report has no baseline table if the answer has no baseline", () => {
	for (const baseline of [undefined, { center: 0, strata: [{ times: [], cumulative: [] }] }])
		expect(presentBaseline(baseline)).toEqual({ tables: [], notes: [] });
});

it("the report of a fitted Cox model has the table", { tags: ["slow"] }, () => {
	const { text } = run(lung, { kind: "cox", formula: "Surv(time, status) ~ age", times: [365] });
	expect(text).toContain("Cumulative hazard");
	expect(text).toContain("whose linear predictor is c = ");
});
