/** ONNX nodes that convert a column's input to codes, following the rules of data/features/cellCodes.ts. */

import { bucketName } from "#src/data/features/bucketName.ts";
import { BUCKETS, unlistedCode } from "#src/data/features/buckets.ts";
import {
	codeOf,
	MISSING_WORDS,
	missingCodesOf,
	missingCodeValues,
	type ReadColumn,
} from "#src/data/features/cellCodes.ts";
import { cannotEmbed } from "#src/data/features/embeddedColumns.ts";
import {
	type CategoryColumn,
	type FeatureColumn,
	isLenient,
	wordsOf,
} from "#src/data/features/featureColumns.ts";
import { DOUBLE, FLOAT, INT64 } from "../../engine/onnxProtobuf.ts";
import { BLANKS, type CellRule, cellRules } from "../cellPatterns.ts";
import { GRAPH_ERRORS } from "../released/exportedText.ts";
import { hourPatterns, writeDays } from "./onnxDates.ts";
import type { OnnxWriter } from "./onnxWriter.ts";

/** The maximum length of one pattern, in characters. RE2 rejects programs larger than 8 MB. */
const MAX_PATTERN_LENGTH = 30_000;

/**
 * Writes the codes of one column: NaN for a missing value, infinity for an unreadable one. A missing or
 * unlisted category gets the index after the last listed one. A timestamp is its day. For a hashed category, use
 * {@link writeExactCells}.
 * @param input strings or, for a number column, float32 values minus `offset`; [batch, 1]
 * @returns float32 [batch, 1]
 */
export function writeCells(writer: OnnxWriter, column: FeatureColumn, input: string, offset = 0): string {
	switch (column.kind) {
		case "number": {
			const numbers = isLenient(column) ? missingWhere(writer, writer.emit("IsInf", [input]), input) : input;
			return withoutCodes(writer, column, numbers, offset);
		}
		case "date":
		case "timestamp": {
			const isMissing = writeIsMissing(writer, column, input);
			const days = writeDays(writer, column.name, isMissing);
			return withoutCodes(writer, column, missingWhere(writer, isMissing, days), 0);
		}
		case "yes-no": {
			const { yes, no } = wordsOf(column);
			const unreadable = isLenient(column) ? Number.NaN : Number.POSITIVE_INFINITY;
			return matched(writer, column, input, [...yes, ...no, ...MISSING_WORDS], unreadable);
		}
		case "category": {
			const other = column.values.length;
			return matched(writer, column, input, column.values, other, (code) => (code >= 0 ? code : other));
		}
		default:
			throw cannotEmbed("An ONNX file", column);
	}
}

/**
 * Writes the codes that the node has. Numbers keep their precision, and a category is negative if it is unlisted and
 * NaN if it is missing. The input has the column's name, and is float64 for a number.
 * @param buckets of the cells, for a category with `hashed` or `codes`. Without them, `codes` is ignored.
 * @returns float64 [batch, 1]
 */
export function writeExactCells(writer: OnnxWriter, column: ReadColumn, buckets?: string): string {
	const { name } = column;
	if (column.kind === "category") return categoryCodes(writer, column, buckets);
	if (column.kind !== "number") {
		const codes = writer.emit("Cast", [writeCells(writer, column, name)], { to: DOUBLE });
		return column.kind === "timestamp" ? withHours(writer, name, codes) : codes;
	}
	const replaced = (condition: string, code: number, values: string) =>
		writer.emit("Where", [condition, writer.doubles([code]), values]);
	// The node reads no number beyond the range of float32.
	const isUnreadable = writer.emit("IsInf", [writer.emit("Cast", [name], { to: FLOAT })]);
	return [...missingCodeValues(column)].reduce(
		(rest, code) => replaced(writer.emit("Equal", [rest, writer.doubles([code])]), Number.NaN, rest),
		replaced(isUnreadable, isLenient(column) ? Number.NaN : Number.POSITIVE_INFINITY, name),
	);
}

function categoryCodes(writer: OnnxWriter, column: CategoryColumn & ReadColumn, buckets?: string): string {
	const { name, values, hashed, otherCode = -1 } = column;
	if (hashed && buckets !== undefined) {
		const read = codeOf({ ...column, missingValues: undefined });
		const table = writer.doubles(Array.from({ length: BUCKETS }, (_, bucket) => read(bucketName(bucket))));
		const codes = writer.emit("Gather", [table, writer.emit("Cast", [buckets], { to: INT64 })]);
		return writer.emit("Where", [writeIsMissing(writer, column, name), writer.doubles([Number.NaN]), codes]);
	}

	const listed = matched(writer, column, name, [...values, ...MISSING_WORDS], otherCode, (code) =>
		Math.max(-1, code),
	);
	const codes = writer.emit("Cast", [listed], { to: DOUBLE });
	if (buckets === undefined) return codes;
	const unlisted = writer.emit("Sub", [writer.doubles([unlistedCode(0)]), buckets]);
	return writer.emit("Where", [writer.emit("Less", [codes, writer.doubles([0])]), unlisted, codes]);
}

/** Adds the hours of a string input to its days. A time that cannot be read causes an inference error. */
function withHours(writer: OnnxWriter, input: string, days: string): string {
	const rules = hourPatterns().map((pattern, hour) => ({ pattern, code: hour }));
	const number = writer.emit("Cast", [ruleNumber(writer, input, rules)], { to: DOUBLE });
	const hours = writer.emit("Sub", [number, writer.doubles([1])]);
	const isPresent = writer.emit("Not", [writer.emit("IsNaN", [days])]);
	return writer.unless(
		writer.emit("And", [isPresent, writer.emit("Less", [hours, writer.doubles([0])])]),
		writer.emit("Add", [days, writer.emit("Div", [hours, writer.doubles([24])])]),
		GRAPH_ERRORS.time(input),
	);
}

/** Whether each cell is a word or a code for a missing value. */
function writeIsMissing(writer: OnnxWriter, column: FeatureColumn, input: string): string {
	return writer.emit("IsNaN", [matched(writer, column, input, [...MISSING_WORDS], 0)]);
}

function missingWhere(writer: OnnxWriter, condition: string, values: string): string {
	return writer.emit("Where", [condition, writer.floats([Number.NaN]), values]);
}

/** Replaces the values of the schema's missing-value codes by NaN. */
function withoutCodes(writer: OnnxWriter, column: FeatureColumn, values: string, offset: number): string {
	return [...missingCodeValues(column)].reduce(
		(rest, code) => missingWhere(writer, writer.emit("Equal", [rest, writer.floats([code - offset])]), rest),
		values,
	);
}

/**
 * Returns the codes of the cells that match one of `texts` or a missing-value code, and `otherwise` for all
 * other cells.
 * @param written maps the node's code to the graph's code
 */
function matched(
	writer: OnnxWriter,
	column: FeatureColumn,
	input: string,
	texts: readonly string[],
	otherwise: number,
	written: (code: number) => number = (code) => code,
): string {
	const read = codeOf(column);
	const { exact, loose } = cellRules([...texts, ...missingCodesOf(column)], (text) => written(read(text)));
	// Each group overrides those before it.
	return [...groupsOf(loose), ...groupsOf(exact)].reduce(
		(before, rules) => {
			const number = ruleNumber(writer, input, rules);
			const codes = writer.floats([otherwise, ...rules.map(({ code }) => code)]);
			const found = writer.emit("Gather", [codes, writer.emit("Cast", [number], { to: INT64 })]);
			return writer.emit("Where", [writer.emit("Equal", [number, writer.floats([0])]), before, found]);
		},
		writer.floats([otherwise]),
	);
}

/** The number of the rule that each cell matches, from 1, or 0. One pattern for each bit keeps the graph small. */
function ruleNumber(writer: OnnxWriter, input: string, rules: readonly CellRule[]): string {
	const bits: string[] = [];
	for (let bit = 1; bit <= rules.length; bit *= 2) {
		const patterns = rules.filter((_, index) => ((index + 1) & bit) !== 0).map(({ pattern }) => pattern);
		const matches = writer.emit("RegexFullMatch", [input], {
			pattern: `${BLANKS}(?:${patterns.join("|")})${BLANKS}`,
		});
		bits.push(writer.emit("Mul", [writer.emit("Cast", [matches], { to: FLOAT }), writer.floats([bit])]));
	}
	return writer.emit("Sum", bits);
}

function groupsOf(rules: readonly CellRule[]): CellRule[][] {
	const groups: CellRule[][] = [];
	let length = Number.POSITIVE_INFINITY;
	for (const rule of rules) {
		if (length + rule.pattern.length > MAX_PATTERN_LENGTH) {
			groups.push([]);
			length = 0;
		}
		groups.at(-1)!.push(rule);
		length += rule.pattern.length + 1;
	}
	return groups;
}
