/** The file inspections of a federated training, and of a schema's draft. They run on a worker thread. */
import { normalText } from "#src/data/features/text.ts";
import type { OutlineRequest } from "../../api/jobs/jointTraining.ts";
import { countFirstCells, type FileLook } from "../../data/describing/fileLook.ts";
import type { NamedFile } from "../../data/describing/undescribed.ts";
import { withUndescribedFile } from "../../data/measuring/fileTallies.ts";
import { sketchDeclaredSchema } from "../declarations.ts";
import { draftFile } from "../draft/draftFile.ts";
import { matchFileAt, measureRanges, readHeader } from "../match/readings.ts";
import { findUnlistedCategories } from "../match/unlistedCategories.ts";
import { createDoubtfulHeaderError } from "../read/fileFormat.ts";

export const TASKS = {
	/**
	 * Returns the columns whose names may be published, in an order that no record decides.
	 * @param isConfirmed whether a person has confirmed the names, so that a header that could be a record is accepted
	 * @throws AlthingError `data.*`
	 */
	async publicHeader({
		isConfirmed,
		...given
	}: OutlineRequest & { isConfirmed?: boolean }): Promise<string[]> {
		const { path, sheet, headerLine, missingValues, formats, encoding, layout } = given;
		const person = given.person ? normalText(given.person) : undefined;
		const named = [normalText(given.label), ...(person ? [person] : [])];
		const stated = { missingValues, formats, encoding, layout };
		const labelsFor = { schema: sketchDeclaredSchema(given) };
		const file = { path, sheet, stated, labelsFor, person, given: { columns: named, line: headerLine } };

		return withUndescribedFile(file, stated, async ({ header, rare, isHeaderDoubtful, fileFormats }) => {
			if (isHeaderDoubtful && !isConfirmed) throw createDoubtfulHeaderError(path, fileFormats[0]?.headerLine);
			// The name of a rare JSON key could reveal a record.
			return header.filter((name) => !rare.includes(name) || named.includes(name));
		});
	},

	header: readHeader,

	/** Counts each distinct cell in the first records. */
	async cells(file: NamedFile): Promise<FileLook["cells"]> {
		return (await countFirstCells(file, [], file.given?.columns)).cells;
	},

	draft: draftFile,
	match: matchFileAt,
	ranges: measureRanges,
	unlistedCategories: findUnlistedCategories,
};

type TaskName = keyof typeof TASKS;
export type Task<Name extends TaskName = TaskName> = {
	readonly name: Name;
	readonly input: Parameters<(typeof TASKS)[Name]>[0];
};
/** Runs a task on a worker thread. */
export type RunTask = <Name extends TaskName>(
	name: Name,
	input: Task<Name>["input"],
) => Promise<Awaited<ReturnType<(typeof TASKS)[Name]>>>;
