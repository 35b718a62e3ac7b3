/** Studies in which one of four sites streams a folder, and the others hold their records in memory. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { deserialize, serialize } from "node:v8";
import { afterAll, describe, expect, it } from "vitest";
import type { MapExecutor } from "#node/data/streaming/mapExecutor.ts";
import { runMapTask } from "#node/data/streaming/mapTasks.ts";
import { DataStreams } from "#node/data/streaming/streams.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import type { CoxFit, GlmFit } from "#src/techniques/study/contract/answer.ts";
import { scanTable } from "#src/techniques/study/contract/scan.ts";
import { studyOf } from "#src/techniques/study/job/analyses.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { BLOCK_ROWS } from "#src/techniques/study/passes/question.ts";
import { scanUnits } from "#src/techniques/study/rounds/privateSums.ts";
import type { StudyPlan } from "#src/techniques/study/rounds/studyPlan.ts";
import { StudyRun } from "#src/techniques/study/rounds/studyRun.ts";
import { codesIn, studyTable } from "#src/techniques/study/rounds/studyTable.ts";
import {
	CURVES,
	GLMS,
	HEADER,
	jobOf,
	LINES,
	POOLED,
	planOf,
	recordsOfSites,
	TERMS,
} from "../../src/techniques/study/pooledTable.ts";
import { expectAgreement } from "../../src/techniques/study/regression/fitting.ts";
import { runStudy, type Streamed } from "../../src/techniques/study/wholeStudy.ts";
import { SETTINGS, unread } from "./reading.ts";

const COX = { kind: "cox", formula: `Surv(days, status) ${TERMS}` };
const TABLE = { kind: "table_one", by: "smoker", columns: ["age", "stage"] };
const PERSON = { person: "patient" };
const root = mkdtempSync(join(tmpdir(), "althing-study-passes-"));
const streams = new DataStreams();

afterAll(async () => {
	await streams.stop();
	rmSync(root, { recursive: true });
});

/** Deals lines out to three files in turn, so that each person's rows are in several. */
async function folderOf(
	name: string,
	{ data: { description } }: ResolvedStudyJob,
	lines = LINES.slice(0, 100),
) {
	mkdirSync(join(root, name));
	for (const file of [0, 1, 2])
		writeFileSync(
			join(root, name, `${file}.csv`),
			[HEADER, ...lines.filter((_, row) => row % 3 === file)].join("\n"),
		);
	const set = {
		location: unread(join(root, name)),
		description: registeredSchemaOf(description),
		splitKey: new Uint8Array(32),
		split: description.person ? "person" : "cells",
		settings: { ...SETTINGS, batchMemoryMiB: 4, parallelFiles: 1 },
	} as const;
	const { location, trainingRows, heldOutRows } = await streams.survey(set);
	return { ...set, description, location, trainingRows, heldOutRows };
}

async function answersTo(spec: ResolvedStudyJob, first?: Streamed) {
	const [own, ...others] = await recordsOfSites(spec);
	return (await runStudy(spec, planOf(spec), [first ?? own!, ...others])).analyses;
}

/** Reads all files in one task and backward, as plain data, and answers twice. */
const regrouping: MapExecutor = {
	minTasks: 1,
	async map(tasks, onAnswer, signal) {
		expect(tasks).toHaveLength(1);
		const task = deserialize(serialize(tasks[0]));
		task.set.location.files.reverse();
		const result = serialize(await runMapTask(task, signal));
		for (const _ of [1, 2]) onAnswer(0, deserialize(result));
	},
};

describe("a study of a folder", { tags: "slow" }, () => {
	it("agrees with statsmodels and lifelines, in the same bits however its files are grouped", async () => {
		const spec = jobOf([GLMS[1]!, COX, CURVES, TABLE]);
		const set = await folderOf("plain", spec);
		let rounds = 0;
		const [glm, cox, curves, table] = await answersTo(spec, async (round) => {
			const values = await streams.study("plain", set, round);
			if (++rounds % 4 > 0) return values;
			streams.folders.useExecutor(regrouping);
			const regrouped = await streams.study("regrouped", set, round);
			streams.folders.useExecutor(undefined);
			expect(regrouped).toEqual(values);
			return values;
		});
		expectAgreement(glm as GlmFit, POOLED.glm["poisson model"]);
		expectAgreement(cox as CoxFit, POOLED.cox);
		expect(cox).not.toHaveProperty("concordance");
		const nearly = (_: string, value: unknown) =>
			typeof value === "number" ? expect.closeTo(value, 9) : value;
		const inMemory = (await answersTo(spec)).slice(2);
		expect(inMemory[0]).toMatchObject({ curves: [{ records: 235 }, { records: 148 }] });
		expect([curves, table]).toEqual(JSON.parse(JSON.stringify(inMemory), nearly));
	});

	it("clusters errors by persons whose rows are in several files", { tags: "slow" }, async () => {
		const spec = jobOf([GLMS[2]!], {}, PERSON);
		const set = await folderOf("persons", spec);
		const [fit] = await answersTo(spec, (round) => streams.study("persons", set, round));
		expectAgreement(fit as GlmFit, POOLED.glm["gaussian clustered"]);
	});

	it.each(["record", "person"])(
		"bounds each %s as in memory, across blocks and scratch files",
		async (unit) => {
			const privacy = { mechanism: "distributed_gaussian", epsilon: 1, unit };
			const keys = { privacy, aggregation: { sumBits: 64 } };
			const spec = jobOf([TABLE, GLMS[0]!], keys, unit === "person" ? PERSON : undefined);
			// One person has more rows than a block.
			const lines = Array.from({ length: 3 * BLOCK_ROWS + 1 }, (_, row) =>
				LINES[row % 400]!.replace(/^\d+/, String(row <= BLOCK_ROWS ? 0 : row % 5000)),
			);
			const set = await folderOf(unit, spec, lines);
			const { planned, initialState } = planOf(spec, 1e5);
			const round = {
				spec,
				plan: planned as StudyPlan,
				peer: "a",
				state: initialState("job", new Uint8Array(32)),
			};
			const [study, records] = [studyOf(spec), await streams.records(set, false)];
			const table = studyTable({ ...records, codesOf: codesIn(records, study.setting) }, study.columns, 0);
			const inMemory = new StudyRun(study, round.plan).noised
				.map(scanUnits)
				.flatMap((scans) => [...scanTable(scans, table)]);
			expect([...(await streams.study(unit, set, round))]).toEqual(inMemory);

			const ended = streams.study(unit, set, round).catch(({ code }) => code);
			await streams.forget(unit);
			expect(await ended).toBe("data.pass_ended");
			rmSync(join(root, unit, "1.csv"));
			await expect(streams.study(unit, set, round)).rejects.toMatchObject({
				code: expect.stringMatching(/^data\./),
			});
		},
	);
});
