import { describe, expect, test } from "vitest";
import type { Curve } from "#src/techniques/study/contract/answer.ts";
import { cumulativeIncidenceKind } from "#src/techniques/study/cumulativeIncidence/kind.ts";
import { kaplanMeierKind } from "#src/techniques/study/kaplanMeier/kind.ts";
import { type ExactRun, runExact, runPrivate, splitStudy } from "../harness.ts";
import { category, numeric, rotterdam, sequence } from "./tables.ts";
import { columns, inR, type Study, studyOf, weightedRotterdam } from "./timeToEvent.ts";

const DAYS = [365, 1825, 3000];
const AS_IN_R = { revealTimes: true, intervalScale: "log-log" } as const;
const DEATHS = { kind: "kaplan_meier" as const, time: "dtime", event: "death", by: "hormon", times: DAYS };

function survival({ setting, tables }: Study, keys: object, run: ExactRun = {}) {
	return runExact(
		kaplanMeierKind.exact(
			{ kind: "kaplan_meier", time: "time", event: "event", ...AS_IN_R, ...keys },
			setting,
		),
		tables,
		run,
	);
}

function incidence({ setting, tables }: Study, keys: object, run: ExactRun = {}) {
	const spec = {
		kind: "cumulative_incidence",
		time: "time",
		event: "status",
		...AS_IN_R,
		...keys,
	} as const;
	return runExact(cumulativeIncidenceKind.exact(spec, setting), tables, run);
}

function expectAsInR(curves: readonly Curve[], statistics: readonly number[], name: string) {
	const near = (values: number[]) => values.map((value) => expect.closeTo(value ?? 0, 7));
	const points = curves.flatMap(({ atTimes }) => atTimes!);
	for (const key of ["estimate", "lower", "upper"] as const)
		expect(points.map((point) => point[key])).toEqual(near(inR[name]![key]!));
	expect(statistics).toEqual(near(inR[name]!.statistics!));
}

describe("survival at chosen times", () => {
	test("agrees with R's survfit", () => {
		expectAsInR(survival(rotterdam(), DEATHS).curves, [], "chosenTimes");
	});

	test("is 1 before the first event, and unknown after the last record unless it is 0", () => {
		const at = (lastEvent: number) => {
			const study = studyOf({
				time: sequence(12, (row) => row + 2),
				event: sequence(12, (row) => (row === 11 ? lastEvent : row % 2)),
			});
			return survival(study, { times: [1, 14] }).curves[0]!.atTimes!.map(({ estimate }) => estimate);
		};
		expect([at(0), at(1)]).toEqual([
			[1, null],
			[1, 0],
		]);
	});

	test("is on the grid of a private study", () => {
		const { setting, tables } = rotterdam();
		const analysis = kaplanMeierKind.private!(
			{ ...DEATHS, times: [1825], step: 365, horizon: 3650 },
			setting,
			undefined,
		);
		const { estimate, lower, upper } = runPrivate(analysis, tables, { epsilon: 3, seed: 1 }).curves[0]!
			.atTimes![0]!;
		expect(estimate).toBeCloseTo(inR.chosenTimes!.estimate![1]!, 1);
		expect(lower! < estimate! && estimate! < upper!).toBe(true);
	});

	test("refuses before approval what the curves cannot say", () => {
		const { setting } = rotterdam();
		const plan = (keys: object) => () => kaplanMeierKind.exact({ ...DEATHS, ...keys }, setting);
		expect(plan({ horizon: 3000, step: 365 })).not.toThrow();
		expect(plan({ horizon: 2999 })).toThrow(/lists 3000, but follow-up is censored at 2999/);
		expect(plan({ times: [8001] })).toThrow(/upper bound/);
		expect(plan({ step: 365 })).toThrow(/lists 3000.*multiples of the step/);
		expect(() => kaplanMeierKind.private!(DEATHS, setting, undefined)).toThrow(/needs `step` and `horizon`/);
		expect(() => kaplanMeierKind.private!({ ...DEATHS, weights: "share" }, setting, undefined)).toThrow(
			/Remove `weights`/,
		);
	});
});

describe("weighted curves", () => {
	const { study, weights } = weightedRotterdam();

	test.each([
		["weighted", "hormon", undefined],
		["weightedSizes", "size", 300],
	])("agree with R's robust survfit and score test: %s", (name, by, blockUnits) => {
		const { curves, logRank } = survival(study, { ...DEATHS, by, weights: "ipw" }, { weights, blockUnits });
		expectAsInR(curves, [logRank!.statistic], name);
		expect(logRank!.degreesOfFreedom).toEqual([curves.length - 1]);
	});

	test("with equal weights of any size are the plain ones, to their end at 0", () => {
		const { time, event } = columns.veteran!;
		const equal = splitStudy([
			numeric("time", 1000, time!),
			numeric("event", 1, event!),
			numeric(
				"w",
				1e6,
				time!.map(() => 1e-6),
			),
		]);
		const values = (keys: object) =>
			survival(equal, keys).curves[0]!.points.flatMap((point) => Object.values(point));
		expect(values({ weights: "w" })).toEqual(
			values({}).map((value) => (value ? expect.closeTo(value, 9) : value)),
		);
	});

	test("drop rows without weight, and refuse concentrated weights before any time is added", () => {
		const withFirst = (weight: number) =>
			studyOf({
				time: sequence(11, (row) => row),
				event: sequence(11, (row) => row % 2),
				w: sequence(11, (row) => [weight, 0][row] ?? 1),
			});
		expect(survival(withFirst(1), { weights: "w" })).toMatchObject({ records: 10, dropped: 1 });
		const sums: string[] = [];
		expect(() => survival(withFirst(1.1), { weights: "w" }, { onSum: (name) => sums.push(name) })).toThrow(
			/effective size is below 10/,
		);
		expect(sums).not.toContain("events and censorings");
	});
});

describe("cumulative incidence", () => {
	const { time, edema, status } = columns.pbc!;
	const pbc = studyOf({
		...columns.pbc!,
		years: time!.map((days) => Math.ceil(days / 365)),
		stage: edema!.map((one) => 2 * one),
	});

	test.each([
		["incidence", { by: "sex", times: DAYS }, undefined],
		["tiedIncidence", { time: "years", by: "stage", times: [2, 5, 8] }, 50],
		["weightedIncidence", { by: "sex", times: DAYS, weights: "albumin" }, undefined],
	])("agrees with R's survfit and cuminc: %s", (name, keys, blockUnits) => {
		const { causes } = incidence(pbc, keys, { blockUnits });
		expect(causes.map(({ cause }) => cause)).toEqual(["1", "2"]);
		expectAsInR(
			causes.flatMap(({ curves }) => curves),
			causes.flatMap(({ test }) => test?.statistic ?? []),
			name,
		);
	});

	test("finds the level of censoring by its name, or asks for it", () => {
		const named = (levels: string[]) =>
			splitStudy([
				numeric("time", 5000, time!),
				category(
					"status",
					levels,
					status!.map((code) => levels[[1, 0, 2][code]!]!),
				),
			]);
		const events = (study: Study, keys = {}) =>
			incidence(study, keys).causes.map(({ cause, curves }) => [cause, curves[0]!.events]);
		const expected = [
			["graft", 25],
			["dead", 161],
		];
		expect(events(named(["graft", "Alive", "dead"]))).toEqual(expected);
		const unclear = named(["graft", "waiting", "dead"]);
		expect(events(unclear, { censored: "waiting" })).toEqual(expected);
		expect(() => events(unclear)).toThrow(/Set `censored`/);
		expect(() => events(unclear, { censored: "wait" })).toThrow(/no level "wait"/);
	});

	test("takes five causes, and refuses six", () => {
		const withCauses = (causes: number) => () =>
			incidence(studyOf({ time: time!, status: time!.map((_, row) => row % (causes + 1)) }), {});
		expect(withCauses(5)().causes).toHaveLength(5);
		expect(withCauses(6)).toThrow(/Merge causes/);
	});
});
