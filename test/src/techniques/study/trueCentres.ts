/** Runs the papers of test/journeys/centres in one process, with a participant for each centre. */
import { studyOf } from "#src/techniques/study/job/analyses.ts";
import { StudyRun } from "#src/techniques/study/rounds/studyRun.ts";
import { centreFiles, PAPERS } from "#test/journeys/centres/papers.ts";
import { columnOf, readTable } from "#test/journeys/tables.ts";
import { addInRing, certifyAnswer, splitStudy } from "./harness.ts";
import { jobOf, schemaOf, type Table } from "./trial/trying.ts";

export function openPaper(name: string, analyses: readonly object[] = PAPERS[name]!.analyses) {
	const cellOf = (text: string) => (text === "" ? null : Number.isNaN(Number(text)) ? text : Number(text));
	const tableOf = (csv: string): Table =>
		Object.fromEntries(
			PAPERS[name]!.columns.map((column) => [
				column,
				columnOf(csv, column).map((text) => cellOf(text.trim())),
			]),
		);
	return {
		centres: centreFiles(name).map(tableOf),
		job: jobOf(schemaOf(tableOf(readTable(name))), { analyses }),
	};
}

export function runPaper({ centres, job }: ReturnType<typeof openPaper>) {
	const study = studyOf(
		job,
		centres.map((_, at) => `site-${at}`),
	);
	const pooled = (column: string) => centres.flatMap((table) => table[column]!);
	const filled = study.setting.columns.map((column) => ({
		...column,
		values: pooled(column.name).map((cell) =>
			"levels" in column && cell !== null ? column.levels.indexOf(String(cell)) : Number(cell ?? Number.NaN),
		),
	}));
	const siteOfRow = centres.flatMap((table, site) => Object.values(table)[0]!.map(() => site));
	const { tables } = splitStudy(filled, {
		sites: centres.length,
		siteOf: (row) => siteOfRow[row]!,
		...(study.setting.hasPersons && { persons: pooled("id").map(Number) }),
	});

	const run = new StudyRun(study, { modulusBits: 64 });
	while (run.answer === undefined) {
		const total = new Uint32Array(run.usedWords);
		for (const table of tables) addInRing(total, run.contribute(table, total.length).words, 64);
		run.advance(total);
	}
	return certifyAnswer(run.answer);
}
