/**
 * Runs ReadStat (https://github.com/WizardMac/ReadStat), the C library behind R's haven and Python's pyreadstat, as
 * WebAssembly. scripts/readstat builds it, and its glue.c is the other side of this file.
 */
import { readFileSync } from "node:fs";
import { inflateSync } from "node:zlib";
import { ConversionFault } from "../conversion.ts";
import { type Decoder, decodeUtf8, findDecoder } from "./charsets.ts";
import type { InputFile } from "./inputFile.ts";

/** A system-missing value is NaN or an empty text. Among numbers, a letter stands for Stata's .a or SAS's .A. */
export type Value = number | string;

export interface StoredVariable {
	readonly name: string;
	readonly label: string;
	/** The display format, such as `DATE11` or `%td`. */
	readonly format: string;
	/** The name of its value labels, or an empty text. */
	readonly labelSet: string;
	readonly type: "text" | "float32" | "number";
	readonly widthBytes: number;
	/** The lower and upper bound of each range that SPSS declares missing, in turn. */
	readonly missingBounds: Value[];
}

/** An exception from a handler ends the parsing. */
export interface Handlers {
	onVariable?(variable: StoredVariable): void;
	/** Stata's labels come after the records. */
	onLabel?(labelSet: string, value: Value, label: string): void;
	/** Gets the cells record by record. Without it, the records are not read. */
	onCell?(value: Value, column: number): void;
	/** Gets the size of each piece that is read or inflated. */
	onBytes?(sizeBytes: number): void;
	/** Gets the character set from which the texts are converted. A SAS file in UTF-8 has none. */
	onCharset?(name: string): void;
}

export interface Input {
	readonly file: InputFile;
	readonly format: (typeof FORMATS)[number];
	/** Overrides the file's own. */
	readonly encoding?: string | null | undefined;
	/** Defaults to the 4 GiB that WebAssembly can address. */
	readonly maxMemoryBytes?: number | undefined;
}

// These lists follow the enumerations of glue.c and readstat.h.
const FORMATS = ["sav", "dta", "sas7bdat", "xport", "sas7bcat"] as const;
const TYPES = ["text", "number", "number", "number", "float32", "number", "text"] as const;
const FAULTS = [undefined, "damaged", "otherEncoding", "tooLarge"] as const;
const KIND = { number: 0, text: 1 };
const CONVERSION = { converted: 0, invalid: 1, tooLong: 2 };

const PAGE_BYTES = 2 ** 16;
/** Room for the stack of 8 MiB and the constants. */
const INITIAL_PAGES = 160;
const UTF8 = new TextEncoder();

interface Exports {
	_initialize(): void;
	allocate(sizeBytes: number): number;
	parse(format: number, encoding: number, withRecords: boolean): number;
}

let compiled: WebAssembly.Module | undefined;

/**
 * Parses a file from start to end in a new instance, which can reach nothing but that file.
 * @throws ConversionFault, and the exceptions of the handlers
 */
export function parseFile(input: Input, handlers: Handlers): void {
	const { file, format, encoding, maxMemoryBytes = 2 ** 32 } = input;
	compiled ??= new WebAssembly.Module(readFileSync(new URL("./readstat.wasm", import.meta.url)));
	const heap = new Heap(maxMemoryBytes);
	const host = {
		...serveFile(heap, file, handlers),
		...serveCharsets(heap, handlers),
		...serveHandlers(heap, handlers),
	};
	const library = new WebAssembly.Instance(compiled, { env: { memory: heap.memory }, host })
		.exports as unknown as Exports;
	library._initialize();

	const name = Buffer.from(`${encoding}\0`);
	const nameAddress = encoding ? library.allocate(name.length) : 0;
	if (encoding) heap.slice(nameAddress, name.length).set(name);
	try {
		const fault = FAULTS[library.parse(FORMATS.indexOf(format), nameAddress, handlers.onCell !== undefined)];
		if (fault !== undefined) throw new ConversionFault(fault);
	} catch (error) {
		throw error instanceof WebAssembly.RuntimeError ? new ConversionFault("damaged") : error;
	}
}

/** The instance's memory. Addresses arrive as signed 32-bit integers. */
class Heap {
	readonly memory: WebAssembly.Memory;
	#view = Buffer.alloc(0);

	constructor(maxBytes: number) {
		this.memory = new WebAssembly.Memory({
			initial: INITIAL_PAGES,
			maximum: Math.ceil(maxBytes / PAGE_BYTES),
		});
	}

	/** Growing the memory empties its earlier views. */
	get bytes(): Buffer {
		if (this.#view.length === 0) this.#view = Buffer.from(this.memory.buffer);
		return this.#view;
	}

	slice(address: number, length: number): Buffer {
		return this.bytes.subarray(address >>> 0, (address >>> 0) + (length >>> 0));
	}

	/** Reads a C string. NULL is an empty text. */
	readText(address: number): string {
		if (address === 0) return "";
		const { bytes } = this;
		const start = address >>> 0;
		let end = start;
		while (bytes[end]) end++;
		// ReadStat does not check the text of a file that claims to be in UTF-8.
		const { text, isValid } = decodeUtf8(bytes.subarray(start, end));
		if (!isValid) throw new ConversionFault("otherEncoding");
		return text;
	}
}

function serveFile(heap: Heap, file: InputFile, { onBytes }: Handlers) {
	let position = 0;
	return {
		read(address: number, length: number): number {
			const count = file.read(heap.slice(address, length), position);
			position += count;
			onBytes?.(count);
			return count;
		},
		seek(offset: number, whence: number): number {
			const target = offset + [0, position, file.sizeBytes][whence]!;
			if (target < 0 || !Number.isSafeInteger(target)) return -1;
			position = target;
			return target;
		},
		inflate(output: number, capacity: number, input: number, length: number): number {
			onBytes?.(capacity);
			try {
				const block = inflateSync(heap.slice(input, length), { maxOutputLength: capacity });
				return block.copy(heap.slice(output, capacity));
			} catch {
				return -1;
			}
		},
	};
}

function serveCharsets(heap: Heap, { onCharset }: Handlers) {
	// ReadStat takes 0 for no conversion.
	const decoders = new Map<number, Decoder>();
	return {
		openCharset(address: number): number {
			const name = heap.readText(address);
			onCharset?.(name);
			const decoder = findDecoder(name);
			return decoder === undefined ? -1 : decoders.set(decoders.size + 1, decoder).size;
		},
		convert(charset: number, input: number, length: number, output: number, capacity: number, count: number) {
			const { text, isValid } = decoders.get(charset)!(heap.slice(input, length));
			const { read, written } = UTF8.encodeInto(text, heap.slice(output, capacity));
			heap.bytes.writeUInt32LE(written, count >>> 0);
			if (read < text.length) return CONVERSION.tooLong;
			return isValid ? CONVERSION.converted : CONVERSION.invalid;
		},
	};
}

function serveHandlers(heap: Heap, { onVariable, onLabel, onCell }: Handlers) {
	let missingBounds: Value[] = [];
	function readValue(kind: number, number: number, text: number): Value {
		if (kind === KIND.number) return number;
		return kind === KIND.text ? heap.readText(text) : String.fromCharCode(number);
	}
	return {
		variable(
			name: number,
			label: number,
			format: number,
			labelSet: number,
			type: number,
			widthBytes: number,
		) {
			missingBounds = [];
			onVariable?.({
				name: heap.readText(name),
				label: heap.readText(label),
				format: heap.readText(format),
				labelSet: heap.readText(labelSet),
				type: TYPES[type]!,
				widthBytes,
				missingBounds,
			});
		},
		missingBound(kind: number, number: number, text: number): void {
			missingBounds.push(readValue(kind, number, text));
		},
		label(kind: number, number: number, text: number, labelSet: number, label: number): void {
			onLabel?.(heap.readText(labelSet), readValue(kind, number, text), heap.readText(label));
		},
		cell(kind: number, number: number, text: number, column: number): void {
			onCell?.(readValue(kind, number, text), column);
		},
	};
}
