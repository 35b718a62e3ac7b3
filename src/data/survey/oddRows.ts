/** Tells notes, rows of units and labeled totals from records, by how their cells are written. */
import type { SourceTexts } from "../columns.ts";
import { isMissingWord } from "../features/cellCodes.ts";
import { normalText } from "../features/text.ts";

const TOTAL_WORDS =
	"total|totals|grand total|subtotal|sum|mean|average|median|overall|summe|gesamt|mittelwert|totaal|totale|moyenne|promedio";
/** The usual spellings of the label of a total. */
export const TOTAL_LABELS: readonly string[] = TOTAL_WORDS.split("|")
	.flatMap((word) => [word, word.toUpperCase(), capitalize(word), word.split(" ").map(capitalize).join(" ")])
	.flatMap((label) => [label, `${label}:`]);

/** Notes and labels start in a table's first columns. */
const READ_COLUMNS = 32;
/** The first records show how each column is written. */
const SAMPLED_RECORDS = 256;

/** A row at the start or end of a file that has no valid value, or a cell that may be the label of a total. */
export interface Suspect {
	/** Its number, from 1. */
	readonly record: number;
	readonly isEmpty: boolean;
}

/**
 * Returns the suspects that start with a text where the records have none like it. A record with nothing but its id is
 * therefore not among them. Reads the source once if there is a suspect.
 */
export async function findOddRows(
	suspects: readonly Suspect[],
	texts: SourceTexts | undefined,
): Promise<Record<"totals" | "notes", number[]>> {
	const found = { totals: [] as number[], notes: [] as number[] };
	if (suspects.length === 0 || texts === undefined) return found;

	const places = texts.columns.flatMap(({ isRowNames }, at) => (isRowNames ? [] : at)).slice(0, READ_COLUMNS);
	const rows = new Map(suspects.map(({ record }) => [record, [] as string[]]));
	const shapes = places.map(() => new Set<string>());
	let [record, sampled] = [0, 0];
	for await (const columns of texts.chunks(places))
		for (const row of columns[0]!.keys()) {
			if (rows.has(++record))
				rows.set(
					record,
					columns.map((cells) => normalText(cells[row]!)),
				);
			else if (sampled++ < SAMPLED_RECORDS)
				for (const [at, cells] of columns.entries()) shapes[at]!.add(outline(cells[row]!));
		}
	if (sampled === 0) return found;

	for (const { record, isEmpty } of suspects) {
		const filled = [...rows.get(record)!.entries()].filter(([, cell]) => !isMissingWord(cell));
		const odd = filled.filter(([at, cell]) => /[\p{L}%]/u.test(cell) && !shapes[at]!.has(outline(cell)));
		const startsOddly = odd.length > 0 && odd[0] === filled[0];
		if (startsOddly && TOTAL_LABELS.includes(odd[0]![1])) found.totals.push(record);
		else if (isEmpty && (startsOddly || odd.length > 1)) found.notes.push(record);
	}
	return found;
}

/** Writes each word as `a`, or as `9` if it has a digit, so that `P-0017` and `P-0018` are alike. */
function outline(cell: string): string {
	return cell.trim().replace(/[\p{L}\p{M}\p{N}]+/gu, (word) => (/\d/.test(word) ? "9" : "a"));
}

function capitalize(word: string): string {
	return word[0]!.toUpperCase() + word.slice(1);
}
