import { expect, test } from "vitest";
import { coxKind } from "#src/techniques/study/cox/kind.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { kaplanMeierKind } from "#src/techniques/study/kaplanMeier/kind.ts";
import { runExact, runPrivate, splitStudy } from "../harness.ts";
import { numeric, rotterdamValues } from "./tables.ts";
import type { Study } from "./timeToEvent.ts";

const [dtime, death, age] = (["dtime", "death", "age"] as const).map((name) =>
	rotterdamValues[name].filter((_, row) => row % 4 === 0),
) as [number[], number[], number[]];
const BOUND = 3000;
const CURVES = { kind: "kaplan_meier", time: "t", event: "e" } as const;
const COX = { kind: "cox", formula: "Surv(t, e) ~ age" } as const;

function studyOf(times: number[], events: number[], lower = 0) {
	return splitStudy([numeric("t", BOUND, times, lower), numeric("e", 1, events), numeric("age", 100, age)]);
}

function exactly({ setting, tables }: Study, time = "t", blockUnits?: number) {
	const cox = coxKind.exact({ ...COX, formula: `Surv(${time}, e) ~ age` }, setting);
	const curves = kaplanMeierKind.exact(CURVES, setting);
	return [runExact(cox, tables, { blockUnits }), runExact(curves, tables, { blockUnits })] as const;
}

function privately({ setting, tables }: Study) {
	const noise = { epsilon: 10, seed: 1 };
	return [COX, CURVES].map((spec) =>
		runPrivate(KINDS[spec.kind].private!(spec, setting, undefined), tables, noise),
	);
}

const withoutWarnings = (results: readonly object[]) => results.map((one) => ({ ...one, warnings: [] }));
const cut = dtime.map((time) => Math.min(time, BOUND));
const early = death.map((event, row) => (dtime[row]! > BOUND ? 0 : event));

test.each([
	["t", undefined],
	["t / 365.25", undefined],
	["t", 100],
])("censors a late time at its bound: %s, in blocks of %s", (time, blockUnits) => {
	const results = exactly(studyOf(dtime, death), time, blockUnits);
	expect(withoutWarnings(results)).toEqual(exactly(studyOf(cut, early), time, blockUnits));
	for (const { warnings } of results) expect(warnings.map(({ code }) => code)).toEqual(["study.late_times"]);
});

test("censors a late time in a private study", () => {
	expect(privately(studyOf(dtime, death))).toEqual(privately(studyOf(cut, early)));
});

test.each([0, -BOUND])("drops and counts negative times, with a lower bound of %d", (lower) => {
	const withFirst = (value: number) => studyOf(cut.with(0, 0).fill(value, 1, 31), early, lower);
	const { setting, tables } = withFirst(-5);
	expect(withoutWarnings(exactly({ setting, tables }))).toEqual(exactly(withFirst(Number.NaN)));
	expect(privately({ setting, tables })).toEqual(privately(withFirst(Number.NaN)));

	const message = expect.stringMatching(/negative in 30 records.*Correct it/);
	for (const spec of [COX, CURVES])
		expect(runExact(KINDS[spec.kind].exact(spec, setting), tables)).toMatchObject({
			dropped: 30,
			flow: { dropped: [{ reasons: [{ cause: "negative", subject: "t" }], records: 30 }] },
			warnings: [{ code: "study.negative_times", message }],
		});
});
