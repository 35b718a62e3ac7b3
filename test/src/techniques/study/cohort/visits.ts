/** The visits of test/vectors/study/cohort.R at three organizations, and whole studies of them. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import { studyOf } from "#src/techniques/study/job/analyses.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { StudyRun } from "#src/techniques/study/rounds/studyRun.ts";
import { addInRing, certifyAnswer, splitStudy } from "../harness.ts";
import { category, numeric } from "../survival/tables.ts";

const vector = (name: string) => readFileSync(new URL(`../../../../vectors/study/${name}`, import.meta.url));

export const R = JSON.parse(String(vector("cohort.json")));

const [header, ...rows] = String(gunzipSync(vector("cohort.csv.gz")))
	.trim()
	.split("\n")
	.map((line) => line.split(","));
const text = (name: string) => rows.map((row) => row[header!.indexOf(name)]!);
const UPPER_BOUNDS = { day: 6000, futime: 6000, died: 1, age: 100, edema: 1, bili: 50, chol: 2000, stage: 4 };
const { setting, tables } = splitStudy(
	[
		...Object.entries(UPPER_BOUNDS).map(([name, upper]) => numeric(name, upper, text(name).map(Number))),
		category("sex", ["m", "f"], text("sex")),
	],
	{ persons: text("id").map(Number) },
);
export const TABLES = tables;

const PEERS = ["A", "B", "C"].map((letter) => `12D3Koo${letter.repeat(45)}`);
export const nameOf = (peer: string) => ["North", "South", "West"][PEERS.indexOf(peer)]!;

export function jobOf(analyses: readonly object[], keys: object = {}): ResolvedStudyJob {
	const columns = setting.columns.map(({ name, ...column }) => [
		name,
		"levels" in column ? { kind: "category", values: column.levels } : column,
	]);
	const features = { scale: "none", columns: Object.fromEntries(columns) };
	const job = {
		name: "pbc",
		technique: "study",
		data: { set: "pbc", description: { name: "pbc", person: "id", label: { kind: "none" }, features } },
		privacy: { mechanism: "none" },
		levels: { edema: [0, 0.5, 1] },
		analyses,
		...keys,
	};
	return resolveSpecification(asProposed(checkAnyJob(job))) as ResolvedStudyJob;
}

export function answerTo(job: ResolvedStudyJob): StudyAnswer {
	const study = studyOf(job, PEERS);
	const run = new StudyRun(study, { modulusBits: 64 });
	while (run.answer === undefined) {
		const total = new Uint32Array(run.usedWords);
		for (const table of tables) addInRing(total, run.contribute(table, total.length).words, 64);
		run.advance(total);
	}
	return certifyAnswer(run.answer);
}
