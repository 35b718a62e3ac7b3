/** The variables and records of an SPSS, Stata or SAS file. */
import { openSync } from "node:fs";
import { type Conversion, ConversionFault, PROGRAMS } from "../conversion.ts";
import { InputFile } from "../readstat/inputFile.ts";
import { type Input, parseFile, type StoredVariable, type Value } from "../readstat/readStat.ts";
import { stripWidth } from "./displayFormats.ts";
import { type LabelSets, Variable } from "./variable.ts";

const XPORT_RECORD_BYTES = 80;
/** The byte of a SAS header that names the encoding. It is 0 in the catalogs that SAS writes. */
const SAS_ENCODING_OFFSET = 70;

export interface Table {
	readonly variables: readonly Variable[];
	/** Visits the cells record by record. @throws ConversionFault */
	forEachCell(visit: (value: Value, column: number) => void): void;
}

/** The file stays open until the process ends. @throws ConversionFault */
export function openFile(path: string): InputFile {
	try {
		return new InputFile(openSync(path, "r"));
	} catch {
		throw new ConversionFault("cannotOpen");
	}
}

/** Reads the variables and their labels, but no record. @throws ConversionFault */
export function openTable({ path, format, encoding, catalog }: Conversion): Table {
	const input = { file: openFile(path), format, encoding };
	if (format === "dta") requireWholeStata(input.file);
	if (format === "xport") requireOneWholeTable(input.file);
	const { stored, labelSets, charset } = readDictionary(input);
	if (format === "xport") requireWholeRecords(input.file, stored);

	const formats = catalog === undefined ? new Map() : readCatalog(catalog, charset);
	const variables = renameDuplicates(stored).map(
		(one) => new Variable(one, PROGRAMS[format], labelSets, formats),
	);
	return {
		variables,
		forEachCell(visit) {
			if (variables.length === 0) return;
			let expected = 0;
			parseFile(input, {
				onCell(value, column) {
					if (column !== expected) throw new ConversionFault("damaged");
					expected = (column + 1) % variables.length;
					// As in release 0.4.0, a transport file's .A is like any other missing value.
					visit(format === "xport" && variables[column]!.isTag(value) ? Number.NaN : value, column);
				},
			});
			if (expected !== 0) throw new ConversionFault("damaged");
		},
	};
}

function readDictionary(input: Input): { stored: StoredVariable[]; labelSets: LabelSets; charset: string } {
	const stored: StoredVariable[] = [];
	const labelSets = new Map<string, Map<Value, string>>();
	let charset = "UTF-8";
	parseFile(input, {
		onCharset(name) {
			charset = name;
		},
		onVariable: (variable) => stored.push(variable),
		onLabel: (name, value, label) =>
			labelSets.set(name, (labelSets.get(name) ?? new Map()).set(value, label)),
	});
	return { stored, labelSets, charset };
}

function readCatalog(path: string, tableCharset: string): LabelSets {
	try {
		const file = openFile(path);
		const named = Buffer.alloc(1);
		file.read(named, SAS_ENCODING_OFFSET);
		const encoding = named[0] === 0 ? tableCharset : undefined;
		const { labelSets } = readDictionary({ file, format: "sas7bcat", encoding });
		return new Map([...labelSets].map(([format, labels]) => [stripWidth(format), labels]));
	} catch (error) {
		throw error instanceof ConversionFault ? new ConversionFault("badCatalog") : error;
	}
}

/** Names the second `age` `age_duplicated1`. A transport file cuts names to eight characters, which can repeat them. */
function renameDuplicates(variables: readonly StoredVariable[]): StoredVariable[] {
	const repeats = new Map<string, number>();
	return variables.map((variable) => {
		let { name } = variable;
		while (repeats.has(name)) {
			const count = repeats.get(variable.name)! + 1;
			repeats.set(variable.name, count);
			name = `${variable.name}_duplicated${count}`;
		}
		repeats.set(name, 0);
		return { ...variable, name };
	});
}

/** ReadStat would drop the labels of a file that is cut short. */
function requireWholeStata(file: InputFile): void {
	const [opening, closing] = ["<stata_dta>", "</stata_dta>"];
	const start = Buffer.alloc(opening.length);
	file.read(start, 0);
	if (start.toString() !== opening) return;
	const end = file.find(closing, Math.max(0, file.sizeBytes - closing.length)) ?? file.find(closing);
	if (end === undefined) throw new ConversionFault("damaged");
}

/** ReadStat would drop the last records of a cut transport file, and take a second table for records of the first. */
function requireOneWholeTable(file: InputFile): void {
	if (file.sizeBytes % XPORT_RECORD_BYTES !== 0) throw new ConversionFault("damaged");
	const member = "HEADER RECORD*******MEMB";
	const first = file.find(member);
	if (first !== undefined && file.find(member, first + 1) !== undefined)
		throw new ConversionFault("severalTables");
}

/** Refuses a transport file that ends within a record. Only blanks may follow the last one. */
function requireWholeRecords(file: InputFile, variables: readonly StoredVariable[]): void {
	const recordBytes = variables.reduce((sum, { widthBytes }) => sum + widthBytes, 0);
	const header = file.find("HEADER RECORD*******OBS");
	if (header === undefined) throw new ConversionFault("damaged");
	const rest = Buffer.alloc(
		Math.max(0, file.sizeBytes - header - XPORT_RECORD_BYTES) % Math.max(1, recordBytes),
	);
	file.read(rest, file.sizeBytes - rest.length);
	if (rest.some((byte) => byte !== 0x20 && byte !== 0)) throw new ConversionFault("damaged");
}
