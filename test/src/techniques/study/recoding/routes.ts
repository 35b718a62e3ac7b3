/** Studies of a generated table at three organizations, in which 7 of 600 records have the route `rare`. */
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import { readableColumns } from "#src/data/derivation/compile.ts";
import { ChunkDeriver } from "#src/data/derivation/deriveChunk.ts";
import { datasetSchemaShape, isEffective } from "#src/data/schema.ts";
import { studyOf } from "#src/techniques/study/job/analyses.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import { StudyRun } from "#src/techniques/study/rounds/studyRun.ts";
import { studyTable } from "#src/techniques/study/rounds/studyTable.ts";
import { addInRing } from "../harness.ts";

export const ROWS = 600;
const ORGANIZATIONS = ["A", "B", "C"];
const random = (row: number, salt: number) => Math.abs(1e4 * Math.sin(row * 12.9898 + salt * 78.233)) % 1;
const DATE = { kind: "date", bounds: ["2015-01-01", "2020-01-01"] };
const entered = (row: number) => 16_500 + Math.floor(500 * random(row, 1));
const route = (row: number) => (row < 7 ? 3 : Math.floor(3 * random(row, 2)));
const age = (row: number) => 30 + Math.floor(60 * random(row, 3));
const died = (row: number) => Number(random(row, 4) < 0.5);

const COLUMNS: Record<string, readonly [object, (row: number) => number]> = {
	age: [{ kind: "number", bounds: [0, 110] }, age],
	route: [{ kind: "category", values: ["a", "b", "c", "rare"] }, route],
	died: [{ kind: "yes-no" }, died],
	entered: [DATE, entered],
	ended: [DATE, (row) => entered(row) + 1 + Math.floor(900 * random(row, 5))],
	days: [{ kind: "number", bounds: [0, 1826] }, (row) => 1 + Math.floor(900 * random(row, 5))],
	/** Four records have the second level, and only one other level has any. */
	ward: [{ kind: "category", values: ["main", "side", "closed"] }, (row) => Number(row < 4)],
	/** Only survivors have it. */
	cured: [{ kind: "yes-no" }, (row) => Number(died(row) === 0 && row % 4 === 0)],
	months: [{ kind: "number", bounds: [0, 1320] }, (row) => 12 * age(row)],
};
export const SCHEMA = datasetSchemaShape.parse({
	name: "t",
	features: {
		scale: "unit",
		columns: Object.fromEntries(Object.entries(COLUMNS).map(([name, [column]]) => [name, column])),
	},
});
export const valuesOf = (name: string) =>
	Float64Array.from({ length: ROWS }, (_, row) => COLUMNS[name]![1](row));

export function resolveStudy(
	analyses: readonly object[],
	{ data, ...keys }: Record<string, object | number> = {},
) {
	const written = {
		name: "s",
		technique: "study",
		data: { set: "t", ...(data as object) },
		privacy: { mechanism: "none" },
		analyses,
		...keys,
	};
	return resolveSpecification(asProposed(checkAnyJob(written)), SCHEMA) as ResolvedStudyJob;
}

export function splitTables(job: ResolvedStudyJob) {
	const { description } = job.data;
	const own = { rows: ROWS, columns: Object.keys(COLUMNS).map(valuesOf), labels: new Float64Array(ROWS) };
	const { codes, cohort } = isEffective(description)
		? new ChunkDeriver(description).evaluate(own)
		: { codes: own, cohort: new Uint32Array(ROWS).map((_, row) => row) };
	const names = readableColumns(description).map(({ name }) => name);
	const study = studyOf(job, ORGANIZATIONS);
	const tables = ORGANIZATIONS.map((_, site) => {
		const rows = cohort.filter((row) => row % ORGANIZATIONS.length === site);
		const codesOf = (name: string) => (at: number) => codes.columns[names.indexOf(name)]![rows[at]!]!;
		return studyTable({ rows: rows.length, codesOf }, study.columns, site);
	});
	return { study, tables };
}

/** Returns the answer as clients get it. */
export function answerStudy(job: ResolvedStudyJob) {
	const { study, tables } = splitTables(job);
	const run = new StudyRun(study, { modulusBits: 64 });
	while (run.answer === undefined) {
		const total = new Uint32Array(run.usedWords);
		for (const table of tables) addInRing(total, run.contribute(table, total.length).words, 64);
		run.advance(total);
	}
	return showStudyAnswer(job, JSON.parse(JSON.stringify(run.answer)));
}
