import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import type { CumulativeIncidence, Curve, KaplanMeier } from "#src/techniques/study/contract/answer.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { runExact } from "../harness.ts";
import { resolveStudy } from "../recoding/routes.ts";
import { fitOf, tableOf } from "../terms/tables.ts";

const inR: { tests: Record<string, number>; intervals: Record<string, Record<"lower" | "upper", number[]>> } =
	JSON.parse(readFileSync(new URL("../../../../vectors/study/curveOptions.json", import.meta.url), "utf8"));

const lung = tableOf("lung", {
	bounds: { share: [0, 2], cause: [0, 2], third: [0, 2] },
	change: ({ id, status }) => ({
		third: id!.map((one) => one % 3),
		odd: id!.map((one) => one % 2),
		died: status!.map((one) => one - 1),
		relapsed: id!.map((one, row) => Number(status![row] === 2 && one % 2 === 0)),
		cause: id!.map((one, row) => (status![row] === 1 ? 0 : 1 + (one % 2))),
		nine: id!.map((_, row) => Number(row < 9)),
		ten: id!.map((_, row) => Number(row < 10)),
		all: id!.map(() => 1),
	}),
});
const OLD = "I(age >= 63)";
const CAUSE = "ifelse(relapsed == 1, 1, 2 * died)";

const curveSpec = (keys: object) => ({
	kind: "kaplan_meier",
	revealTimes: true,
	time: "time",
	event: "status",
	by: "sex",
	step: 1,
	...keys,
});

function run(keys: object, kind: "kaplan_meier" | "cumulative_incidence", sums: string[] = []) {
	const spec = KINDS[kind].keys.parse(curveSpec({ ...keys, kind }));
	return runExact(KINDS[kind].exact(spec, lung.setting), lung.tables, { onSum: (name) => sums.push(name) });
}
const curves = (keys: object, sums?: string[]) => run(keys, "kaplan_meier", sums) as KaplanMeier;
const incidences = (keys: object) => run(keys, "cumulative_incidence") as CumulativeIncidence;

describe("a stratified log-rank test", { tags: "slow" }, () => {
	test.each([
		["byAge", { strata: OLD }],
		["bySite", { strata: "site()" }],
		["byTwo", { strata: [OLD, "odd"] }],
		["threeGroups", { by: "third", strata: "sex" }],
		["weighted", { strata: OLD, weights: "share" }],
	])("equals R's: %s", (name, keys) => {
		expect(curves(keys).logRank!.statistic).toBeCloseTo(inR.tests[name]!, 7);
	});

	test("leaves the curves as they are", () => {
		expect(curves({ strata: OLD })).toMatchObject({ curves: curves({}).curves, strata: [OLD], records: 228 });
	});

	test("refuses a small stratum before any time is added", () => {
		const sums: string[] = [];
		expect(() => curves({ by: "all", strata: "nine" }, sums)).toThrow("In one of the strata");
		expect(sums).toEqual(["group sizes"]);
		expect(curves({ by: "all", strata: "ten" }).records).toBe(228);
	});

	test.each([
		[{ by: undefined, strata: "sex" }, "Name the groups"],
		[{ strata: "sex" }, "only once"],
		[{ strata: ["third", "cause", "site()", "factor(pmin(age, 2))"] }, "162 combinations"],
	])("is refused with %j", (keys, message) => {
		expect(() => curves(keys)).toThrow(message);
	});

	test("has its strata in the statement and in the trial", () => {
		const kind = KINDS.kaplan_meier;
		const spec = kind.keys.parse(curveSpec({ strata: [OLD, "site()"] }));
		expect(kind.reveals(spec, lung.setting).join()).toContain(`its group of sex by ${OLD} by site()`);
		expect(kind.summed(spec, lung.setting)[0]!.columns).toEqual(["time", "status", "sex", "age"]);
	});
});

describe("the default intervals", { tags: "slow" }, () => {
	const keys = { times: [180, 365] };
	test.each<[string, () => readonly Curve[]]>([
		["plain", () => curves(keys).curves],
		["weighted", () => curves({ ...keys, weights: "share" }).curves],
		["incidence", () => incidences({ ...keys, event: "cause" }).causes[0]!.curves],
	])("equal the default of survfit: %s", (name, compute) => {
		const found = compute().flatMap(({ atTimes }) => atTimes!);
		for (const end of ["lower", "upper"] as const)
			expect(found.map((one) => one[end])).toEqual(
				inR.intervals[name]![end].map((one) => expect.closeTo(one, 7)),
			);
	});
});

test.each([{ strata: "route" }, { intervalScale: "log" }])(
	"%j needs an exact study",
	{ tags: "slow" },
	(keys) => {
		const analyses = [curveSpec({ time: "days", event: "died", by: "cured", step: 30, ...keys })];
		const privacy = { mechanism: "distributed_gaussian", epsilon: 1 };
		expect(() => resolveStudy(analyses, { privacy })).toThrow("no differentially private form");
	},
);

describe("a calculated cause", { tags: "slow" }, () => {
	const fineGray = (event: string, competing = [2]) =>
		fitOf(lung, `Surv(time, ${event}) ~ age + sex`, { competing });

	test.each([`${CAUSE} == 1`, `factor(${CAUSE}) %in% c(1)`, "I((2 * died - relapsed) == 1)"])(
		"gives the Fine-Gray model of its column: %s",
		(event) => {
			expect(fineGray(event)).toMatchObject({
				competing: ["2"],
				coefficients: fineGray("cause == 1").coefficients,
			});
		},
	);

	test.each([CAUSE, `factor(${CAUSE})`])("gives the incidences of its column: %s", (event) => {
		expect(incidences({ event }).causes).toEqual(incidences({ event: "cause" }).causes);
	});

	test("must have the competing level, beside that of the event", () => {
		expect(() => fineGray(`${CAUSE} == 1`, [1])).toThrow('counts "1" as its event');
		expect(() => fineGray(`${CAUSE} == 1`, [3])).toThrow('has no level "3"');
		expect(() => fineGray("relapsed == 1 & died == 1")).toThrow("must compare one column or calculation");
	});
});
