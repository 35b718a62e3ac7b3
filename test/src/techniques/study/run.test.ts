import { describe, expect, test } from "vitest";
import { z } from "zod";
import type { ExactSum, RowWeights, Steps } from "#src/techniques/study/contract/analysis.ts";
import type { AnalysisSpec } from "#src/techniques/study/contract/kind.ts";
import { defineFindings } from "#src/techniques/study/findings/table.ts";
import type { BuiltAnalysis, Study } from "#src/techniques/study/job/analyses.ts";
import { Replay } from "#src/techniques/study/rounds/replay.ts";
import { StudyRun } from "#src/techniques/study/rounds/studyRun.ts";
import { answerIn, runningIn, runningState } from "#src/techniques/study/rounds/studyState.ts";
import { addInRing, splitStudy } from "./harness.ts";

const OWN = defineFindings(
	{ "study.odd": {}, "study.small_count": { smallestCell: z.number() } },
	{ "study.odd": () => "Look.", "study.small_count": () => "Too few." },
);
const tooFew = () => OWN.refuse("study.small_count", { smallestCell: 10 });

const LENGTH = 16;
const { setting, tables } = splitStudy([
	{ name: "x", kind: "number", bounds: [0, 10], values: [1, 2, 3, 4, 5, 99, Number.NaN] },
	{ name: "group", kind: "category", levels: ["a", "b"], values: [0, 1, -1, Number.NaN, 2, 0, 1] },
]);

/** The total of x, each row multiplied by its weight. */
function* total(weights?: RowWeights): Steps<ExactSum, number> {
	const local: ExactSum["local"] = (table) =>
		Float64Array.of(
			table.values("x").reduce((sum, x, row) => sum + (x * (weights?.(table)[row] ?? 1) || 0), 0),
		);
	return (yield { name: "total", length: 1, span: "counts", local })[0]!;
}

function analysis(
	spec: AnalysisSpec,
	steps: (weights?: RowWeights) => Steps<ExactSum, object>,
	weightsFrom?: number,
): BuiltAnalysis {
	return {
		spec,
		columns: [],
		weightsFrom,
		mode: "exact",
		analysis: { maxSums: 3, maxLength: 1, steps: steps as never },
	};
}

const propensity = analysis({ kind: "propensity", name: "p" }, function* () {
	const records = (yield* total()) + (yield* total());
	return {
		kind: "propensity",
		records,
		warnings: [],
		rowWeights: (table) => table.values("x").map(() => records),
	} satisfies {
		rowWeights: RowWeights;
		[key: string]: unknown;
	};
});
const weighted = analysis(
	{ kind: "glm", weights: "p" },
	function* (weights) {
		const warnings = [OWN.create("study.odd")];
		return { kind: "glm", records: yield* total(weights), dispersion: Number.NaN, warnings };
	},
	0,
);
const failing = (kind: AnalysisSpec["kind"], error: Error) =>
	analysis({ kind }, function* () {
		yield* total();
		throw error;
	});

const studyWith = (...analyses: BuiltAnalysis[]): Study => ({ setting, columns: setting.columns, analyses });

/** Returns every state of a study. */
function statesOf(study: Study, replayOf: () => Replay): Uint8Array[] {
	const states = [runningState({ totals: [], pending: new StudyRun(study, { modulusBits: 64 }).pending })];
	for (;;) {
		const running = runningIn(states.at(-1)!);
		const parts = tables.map((table) => replayOf().at(running).contribute(table, LENGTH).words);
		const sum = new Uint32Array(LENGTH);
		for (const part of parts) addInRing(sum, part, 64);
		const { state, finished } = replayOf().after(running, sum);
		states.push(state);
		if (finished) return states;
	}
}

const answerOf = (study: Study) =>
	answerIn(statesOf(study, () => new Replay(study, { modulusBits: 64 })).at(-1)!);

test("a table clamps numbers, drops unlisted categories and counts both", () => {
	const over = (count: (table: (typeof tables)[number]) => number) =>
		tables.reduce((sum, one) => sum + count(one), 0);
	expect([over((one) => one.outside("x")), over((one) => one.outside("group"))]).toEqual([1, 2]);
	expect([...tables[2]!.values("x"), ...tables[2]!.values("group")]).toEqual([3, 10, Number.NaN, 0]);
});

describe("a study's run", () => {
	test("hands weights to the analysis that waits for them, and refuses only what fails", () => {
		const guard = failing("cox", tooFew());
		const answer = answerOf(
			studyWith(propensity, guard, weighted, failing("table_one", new RangeError("secret"))),
		);
		expect(answer).toEqual({
			analyses: [
				{ name: "p", kind: "propensity", records: 50, warnings: [] },
				{ kind: "cox", refused: { code: "study.small_count", facts: { smallestCell: 10 } } },
				{ kind: "glm", records: 1250, dispersion: null, warnings: [{ code: "study.odd", facts: {} }] },
				{
					kind: "table_one",
					refused: { code: "study.failed", facts: { variant: "totals" } },
				},
			],
			organizations: 3,
			rounds: 3,
		});
	});

	test("refuses an analysis whose propensity analysis was refused", () => {
		const answer = answerOf(studyWith(failing("propensity", tooFew()), weighted));
		expect(answer).toMatchObject({ rounds: 1, analyses: [{}, { refused: { code: "study.no_weights" } }] });
	});
});

describe("a replay", () => {
	const study = studyWith(propensity, weighted);
	const states = statesOf(study, () => new Replay(study, { modulusBits: 64 }));

	test("gives the same states with or without its cache, even after a sum that was not certified", () => {
		const kept = new Replay(study, { modulusBits: 64 });
		kept.after(runningIn(states[0]!), new Uint32Array(LENGTH).fill(5, 0, 1));
		kept.at(runningIn(states[1]!));
		expect(kept.after(runningIn(states[1]!), Uint32Array.of(25, 0, 0, 0)).state).toEqual(states[2]);
		expect(statesOf(study, () => kept)).toEqual(states);
	});

	test("refuses a state that names other sums, has other totals or is damaged", () => {
		const { totals, pending } = runningIn(states[1]!);
		const disagreement = expect.objectContaining({ code: "study.disagreement" });
		const replay = new Replay(study, { modulusBits: 64 });
		expect(() => replay.at({ totals, pending: ["0: other"] })).toThrow(disagreement);
		expect(() => replay.at({ totals: [new Uint8Array(4)], pending })).toThrow(disagreement);
		expect(replay.at({ totals, pending }).pending).toEqual(pending);
		for (const state of [states.at(-1)!, states[1]!.subarray(1)])
			expect(() => runningIn(state)).toThrow(expect.objectContaining({ code: "study.bad_state" }));
	});
});
