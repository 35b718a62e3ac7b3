/** The looks into a file that a joint training needs. They run on a worker thread. */
import { AlthingError } from "../../../crypto/error.ts";
import { categoryKey } from "../../../src/data/features/categories.ts";
import { normalText } from "../../../src/data/features/text.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import type { OutlineRequest } from "../../api/jobs/jointTraining.ts";
import { lookInto } from "../../data/describing/fileLook.ts";
import {
	type NamedFile,
	UNDESCRIBED_READING,
	undescribed,
	withTexts,
} from "../../data/describing/undescribed.ts";
import { withUndescribedFile } from "../../data/measuring/fileTallies.ts";
import { oneRowOfEach } from "../../data/measuring/personRows.ts";
import { sketchDeclaredSchema } from "../declarations.ts";
import type { SeenFile } from "../joint/fileFit.ts";
import { MIN_NAMED_ROWS, openSchemaOf } from "./openSchema.ts";

export const TASKS = {
	/** @throws AlthingError `data.*`, and as {@link openSchemaOf} */
	async outline(given: OutlineRequest): Promise<{ schema: DatasetSchema; warnings: string[] }> {
		const { path, sheet, headerLine, decimal, missingValues, formats, encoding, layout } = given;
		const request = {
			...given,
			label: normalText(given.label),
			person: given.person && normalText(given.person),
		};
		const named = [request.label, ...(request.person ? [request.person] : [])];
		const stated = { missingValues, formats, encoding, layout };
		const labelsFor = { schema: sketchDeclaredSchema(given) };
		const file = { path, sheet, stated, labelsFor, given: { columns: named, line: headerLine } };

		const header = await withUndescribedFile({ ...file, person: request.person }, stated, async (opened) => {
			if (opened.isHeaderDoubtful) throw doubtfulHeader(path, opened.fileFormats[0]?.headerLine);
			// The name of a rare JSON key could reveal a record.
			return opened.header.filter((name) => !opened.rare.includes(name) || named.includes(name));
		});
		const wanted = request.features && [...named, ...request.features.map(normalText)];
		const look = await lookInto(file, decimal, {}, [request.label], wanted);
		const { label, person } = request;
		const labels = look.cells.get(label);
		if (person === undefined || labels === undefined) return openSchemaOf(request, header, look);

		const cells = new Map(look.cells).set(label, await personsByClass(file, { label, person }, labels));
		return openSchemaOf(request, header, { ...look, cells });
	},

	async header(file: NamedFile): Promise<string[]> {
		const { columns } = await undescribed(file, UNDESCRIBED_READING);
		return columns.flatMap(({ name, isRowNames }) => (isRowNames ? [] : name));
	},

	/** @param label its name in the file */
	async cells({ file, label }: { file: NamedFile; label?: string }): Promise<SeenFile["cells"]> {
		const labels = label === undefined ? [] : [label];
		const wanted = file.given?.columns && [...labels, ...file.given.columns];
		return (await lookInto(file, undefined, {}, labels, wanted)).cells;
	},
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

/** Enough persons of a class to publish it, and to find its usual spelling. */
const COUNTED_PERSONS = 10 * MIN_NAMED_ROWS;

/**
 * Counts persons in place of records, each once for a class, under the first spelling that they have.
 * @param labels the label's distinct cells
 */
async function personsByClass(
	file: NamedFile,
	{ label, person }: { label: string; person: string },
	labels: ReadonlyMap<string, number>,
): Promise<Map<string, number>> {
	const classes = Map.groupBy(labels.keys(), (text) => categoryKey(normalText(text)));
	const personsOf = new Map<string, Set<number>>();
	for (const spellings of classes.values()) {
		const persons = new Set<number>();
		for (const text of spellings) personsOf.set(text, persons);
	}

	const counts = new Map([...labels.keys()].map((text) => [text, 0]));
	const found = await undescribed(file, UNDESCRIBED_READING);
	await withTexts(found, UNDESCRIBED_READING, async (texts, source) => {
		const { personOf } = await oneRowOfEach(source, texts, person, found.records);
		let row = 0;
		for await (const [cells] of texts.chunks([texts.columns.findIndex(({ name }) => name === label)]))
			for (const text of cells!) {
				const [persons, one] = [personsOf.get(text), personOf[row++]!];
				if (persons === undefined || persons.size >= COUNTED_PERSONS || persons.has(one)) continue;
				persons.add(one);
				counts.set(text, counts.get(text)! + 1);
			}
	});
	return counts;
}

function doubtfulHeader(path: string, line = 1): AlthingError {
	return new AlthingError(
		"data.no_header",
		`Line ${line} of ${path} could be a record, and column names are published. If it holds the column names, pass --header-line ${line}. If it is a record, add a header line.`,
		{ path },
	);
}
