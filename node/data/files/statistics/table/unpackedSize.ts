/** Measures what an uploaded SPSS, Stata or SAS file would cost to read, in bounded time and memory. */
import { type Conversion, ConversionFault } from "../conversion.ts";
import { parseFile, type Value } from "../readstat/readStat.ts";
import { openFile } from "./table.ts";

/** As in a text file, a cell takes at least a character and a separator. */
const MIN_CELL_BYTES = 2;
/** About what the reader and the node keep in memory for each, beside its text. */
const VARIABLE_BYTES = 4096;
const LABEL_BYTES = 512;

const measureText = (value: Value) => (typeof value === "string" ? value.length : 0);

/**
 * Returns whether the reader's memory, the decompressed file or the table's text would exceed the limit. These formats
 * store a label or a long text only once, so a few kilobytes can stand for gigabytes.
 */
export function exceedsLimit({ path, format, encoding, limitBytes = 0 }: Conversion): boolean {
	const input = { file: openFile(path), format, encoding, maxMemoryBytes: limitBytes };
	function createBudget(): (sizeBytes: number) => void {
		let spentBytes = 0;
		return (sizeBytes) => {
			spentBytes += sizeBytes;
			if (spentBytes > limitBytes) throw new ConversionFault("tooLarge");
		};
	}

	const spend = createBudget();
	const setNames: string[] = [];
	const labelSets = new Map<string, { totalBytes: number; readonly lengths: Map<Value, number> }>();
	try {
		parseFile(input, {
			onBytes: createBudget(),
			onVariable({ labelSet }) {
				spend(VARIABLE_BYTES);
				setNames.push(labelSet);
			},
			onLabel(name, value, label) {
				const sizeBytes = LABEL_BYTES + measureText(value) + label.length;
				spend(sizeBytes);
				const set = labelSets.getOrInsertComputed(name, () => ({ totalBytes: 0, lengths: new Map() }));
				set.totalBytes += sizeBytes;
				set.lengths.set(value, label.length);
			},
		});
		// Each variable gets a copy of its labels, also if it shares them with others.
		const labels = setNames.map((name) => labelSets.get(name));
		for (const set of labels) spend(set?.totalBytes ?? 0);
		parseFile(input, {
			onBytes: createBudget(),
			onCell(value, column) {
				spend(MIN_CELL_BYTES + Math.max(measureText(value), labels[column]?.lengths.get(value) ?? 0));
			},
		});
	} catch (error) {
		if (error instanceof ConversionFault && error.kind === "tooLarge") return true;
		throw error;
	}
	return false;
}
