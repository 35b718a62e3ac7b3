/**
 * ONNX nodes that compute the buckets of texts (data/features/buckets.ts). Standard ONNX can neither take a text apart
 * nor hash it, so they use ONNX Runtime's operators Tokenizer and MurmurHash3.
 */
import { BUCKET_NAME, BUCKETS } from "#src/data/features/buckets.ts";
import {
	CLASSIC_DOMAIN,
	DOUBLE,
	INT64,
	type OnnxAttributes,
	RUNTIME_DOMAIN,
} from "../../engine/onnxProtobuf.ts";
import { BLANKS } from "../cellPatterns.ts";
import { characterTables, UNSETTLED } from "../characterTables.ts";
import { GRAPH_ERRORS } from "../released/exportedText.ts";
import type { OnnxWriter } from "./onnxWriter.ts";

/** Joining halves the number of pieces this often. A text of more than 2^16 characters causes an inference error. */
const JOINS = 16;
const LAST = 2 ** 31;

/**
 * Writes the buckets of some string inputs. They share one set of nodes, whose tables take about 300 KB.
 * @returns float64 [batch, 1] by the input's name
 */
export function writeTextBuckets(writer: OnnxWriter, inputs: readonly string[]): Map<string, string> {
	if (inputs.length === 0) return new Map();
	const nodes = new TextNodes(writer);
	const cells = writer.emit("Reshape", [writer.emit("Concat", inputs, { axis: 1 }), nodes.integers(-1, 1)]);
	const characters = nodes.characters(cells);
	const foldable = nodes.requireFoldable(cells, characters, inputs);
	const keys = nodes.joined(nodes.normalized(cells, foldable));
	const buckets = writer.emit("Reshape", [nodes.buckets(keys), nodes.integers(-1, inputs.length)]);
	return new Map(
		inputs.map((name, at) => [name, writer.emit("Gather", [buckets, nodes.integers(at)], { axis: 1 })]),
	);
}

/** `cells` are strings [n, 1]. `characters` are strings [n, length], padded with blanks. */
class TextNodes {
	readonly #writer: OnnxWriter;
	readonly #constants = new Map<string, string>();

	constructor(writer: OnnxWriter) {
		this.#writer = writer;
	}

	characters(cells: string): string {
		// The added blank keeps the result from being empty.
		const padded = this.#emit("StringConcat", cells, this.#text(" "));
		const attributes = { mark: 0, mincharnum: 1, pad_value: " ", separators: { texts: [""] } };
		const list = this.#emit("Reshape", padded, this.integers(-1));
		return this.#writer.emit("Tokenizer", [list], attributes, undefined, RUNTIME_DOMAIN);
	}

	/** Passes the characters through, unless folding them one by one could give another result than the node's. */
	requireFoldable(cells: string, characters: string, columns: readonly string[]): string {
		const { firstRanks, lastRanks } = characterTables();
		const before = this.#slice(this.#numbers(characters, lastRanks), 0, -1, 1);
		const after = this.#slice(this.#numbers(characters, firstRanks), 1, LAST, 1);
		const isMark = this.#emit("Greater", after, this.integers(0));
		const isSwapped = this.#flags(this.#emit("And", isMark, this.#emit("Greater", before, after)));
		const isUnknown = this.#flags(this.#matches(cells, `(?s).*${UNSETTLED}.*`));
		const faults = this.#writer.emit("Concat", [isUnknown, isSwapped], { axis: 1 });
		const isWrong = this.#emit(
			"Greater",
			this.#emit("ReduceSum", faults, this.integers(1)),
			this.integers(0),
		);
		return this.#writer.unless(isWrong, characters, GRAPH_ERRORS.code(columns));
	}

	/** Replaces each character by its part of the hashed text, which may be empty. */
	normalized(cells: string, characters: string): string {
		const { folds, blanks } = characterTables();
		const isDecimal = this.#matches(cells, `${BLANKS}[+-]?\\d*[.,]\\d+${BLANKS}`);
		const inDecimal = (text: string) =>
			this.#emit("And", isDecimal, this.#emit("Equal", characters, this.#text(text)));
		const isSolid = this.#emit("Equal", this.#numbers(characters, blanks), this.integers(0));
		const mayBeLast = this.#emit("And", isSolid, this.#emit("Not", inDecimal("0")));
		const isKept = this.#emit("And", this.#isReached(isSolid, 0), this.#isReached(mayBeLast, 1));

		const either = (pattern: string, matching: string, other: string) =>
			this.#emit(
				"Where",
				this.#matches(cells, `${BLANKS}${pattern}${BLANKS}`),
				this.#text(matching),
				this.#text(other),
			);
		const point = this.#emit(
			"StringConcat",
			either("[+-]?[.,]\\d+", "0", ""),
			either("[+-]?\\d*[.,]0+", "", "."),
		);
		const isPoint = this.#emit("Or", inDecimal("."), inDecimal(","));

		// No character folds to a space.
		const found = this.#encoded(characters, folds, {
			values_strings: { texts: [...folds.values()] },
			default_string: " ",
		});
		const folded = this.#emit("Where", this.#emit("Equal", found, this.#text(" ")), characters, found);
		return this.#emit("Where", isKept, this.#emit("Where", isPoint, point, folded), this.#text(""));
	}

	/** Concatenates the pieces of each row, giving [n]. */
	joined(pieces: string): string {
		const empty = this.#emit("Expand", this.#text(""), this.#emit("Shape", this.#slice(pieces, 0, 1, 1)));
		let rest = pieces;
		for (let join = 0; join < JOINS; join++) {
			const padded = this.#writer.emit("Concat", [rest, empty], { axis: 1 });
			rest = this.#emit("StringConcat", this.#slice(padded, 0, -1, 2), this.#slice(padded, 1, LAST, 2));
		}
		return this.#emit("Squeeze", rest, this.integers(1));
	}

	buckets(keys: string): string {
		const hashes = this.#writer.emit(
			"MurmurHash3",
			[keys],
			{ positive: 1, seed: 0 },
			undefined,
			RUNTIME_DOMAIN,
		);
		const hashed = this.#emit(
			"Mod",
			this.#writer.emit("Cast", [hashes], { to: INT64 }),
			this.integers(BUCKETS),
		);

		const isName = this.#matches(keys, BUCKET_NAME);
		const names = this.#emit(
			"StringConcat",
			this.#text("0"),
			this.#emit("Where", isName, keys, this.#text("#0")),
		);
		const parts = this.#writer.fresh();
		this.#writer.emit("StringSplit", [names], { delimiter: "#" }, [parts, this.#writer.fresh()]);
		const named = this.#emit(
			"ReduceSum",
			this.#writer.emit("Cast", [parts], { to: INT64 }),
			this.integers(1),
		);

		const buckets = this.#emit("Where", isName, this.#emit("Reshape", named, this.integers(-1)), hashed);
		return this.#writer.emit("Cast", [buckets], { to: DOUBLE });
	}

	integers(...values: number[]): string {
		return this.#constant(`numbers.${values.join()}`, (name) => this.#writer.integers(name, values));
	}

	#text(value: string): string {
		return this.#constant(`text.${value}`, (name) => this.#writer.text(name, value));
	}

	#constant(key: string, add: (name: string) => string): string {
		return this.#constants.getOrInsertComputed(key, () => add(`buckets.${key}`));
	}

	/** Whether a flag is set at or before each place in a row, or with `reverse` at or after it. */
	#isReached(flags: string, reverse: 0 | 1): string {
		const axis = this.#constant("axis", (name) => this.#writer.integer(name, 1));
		const counts = this.#writer.emit("CumSum", [this.#flags(flags), axis], { reverse });
		return this.#emit("Greater", counts, this.integers(0));
	}

	/** Looks up each character's number, which is 0 by default. */
	#numbers(characters: string, table: ReadonlyMap<string, number>): string {
		return this.#encoded(characters, table, { values_int64s: [...table.values()], default_int64: 0 });
	}

	#encoded(characters: string, table: ReadonlyMap<string, unknown>, values: OnnxAttributes): string {
		const attributes = { keys_strings: { texts: [...table.keys()] }, ...values };
		return this.#writer.emit("LabelEncoder", [characters], attributes, undefined, CLASSIC_DOMAIN);
	}

	#slice(rows: string, start: number, end: number, step: number): string {
		return this.#emit("Slice", rows, ...[start, end, 1, step].map((value) => this.integers(value)));
	}

	#matches(texts: string, pattern: string): string {
		return this.#writer.emit("RegexFullMatch", [texts], { pattern });
	}

	#flags(booleans: string): string {
		return this.#writer.emit("Cast", [booleans], { to: INT64 });
	}

	#emit(operator: string, ...inputs: string[]): string {
		return this.#writer.emit(operator, inputs);
	}
}
