/** Every shortcut to a cell's codes gives what the general path gives. */
import { DuckDBInstance } from "@duckdb/node-api";
import bindings from "@duckdb/node-bindings";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { canonicalText } from "#node/data/files/canonicalCell.ts";
import { BLANKS, legacyRawCodeOf } from "#node/data/files/legacyRawCode.ts";
import { TextScan } from "#node/data/files/textScan.ts";
import { CANONICAL, RAW, readDecimal, readId } from "#node/data/sources/columns/idCodes.ts";
import { ofShortened, shortenedSql, shortenText } from "#node/data/sources/columns/shortenedTexts.ts";
import { TextColumn } from "#node/data/sources/columns/textColumn.ts";
import { withTimestamps } from "#node/data/sources/columns/timestampCodes.ts";
import { textsOf } from "#node/data/sources/engine/chunkTexts.ts";
import { sqlText } from "#node/data/sources/engine/sql.ts";
import { viewOf } from "#src/data/features/cellBytes.ts";
import { regularRunsIn } from "#src/data/regularRows/regularRows.ts";

const rawCode = legacyRawCodeOf({ decimal: "." });
const rawWithComma = legacyRawCodeOf({ decimal: ",", slashDates: "day-first" });

const joined = (pieces: readonly string[], maxLength: number) =>
	fc.array(fc.constantFrom(...pieces), { maxLength }).map((parts) => parts.join(""));
const ID_PIECES = "0 1 7 12 03 000 2020 123456 - - _ e E x b o t T f dec FEB apr na true".split(" ");
const ODD_PIECES = [
	..." \t\u00a0\u3000\u2212\u0001\u0002~.,:;/%é１あ😀",
	"e\u0301",
	"a longer text",
	"      ",
];
const cells = fc.oneof(joined(ID_PIECES, 6), joined([...ID_PIECES, ...ODD_PIECES], 5), fc.uuid());

it("reads ids from their bytes as from their text", async () => {
	const codes = new Float64Array(2);
	const wrong: string[] = [];
	let read = 0;
	const edges = [
		"0x1f",
		"0b1",
		"0o7",
		"1e-5",
		"1E5",
		"3-4-80",
		"3apr80",
		"12-dec-2020t",
		"9".repeat(15),
		"9".repeat(17),
	];
	for (const cell of [...edges, ...(await fc.sample(cells, { seed: 51, numRuns: 30_000 }))]) {
		const bytes = Buffer.from(`1${cell}1`);
		if (!readId({ bytes, view: viewOf(bytes), start: 1, end: bytes.length - 1 }, codes)) continue;
		read++;
		const isRaw = codes[RAW] === rawCode(cell) && codes[RAW] === rawWithComma(cell);
		if (!isRaw || codes[CANONICAL] !== canonicalText(cell)) wrong.push(cell);
	}
	expect(wrong).toEqual([]);
	expect(read).toBeGreaterThan(8000);
});

it.each([
	{
		kind: "keys with colons",
		read: readId,
		raws: [rawCode, rawWithComma],
		pattern: /^\d{1,3}(?::\d{0,3}){1,4}(?: pm|z|\.5)?$/,
	},
	{ kind: "decimals", read: readDecimal, raws: [rawCode], pattern: /^-?\d{0,9}\.\d{0,9}(?:e1|\.20|%)?$/ },
])("reads $kind from their bytes as from their text", async ({ read, raws, pattern }) => {
	const codes = new Float64Array(2);
	const edges = [
		"9:30",
		"09:30:15",
		"1:23::4",
		"-0.0",
		"1000.0",
		"16777217.5",
		"0.99999999999999",
		"9007199254740.993",
	];
	const texts = [...edges, ...(await fc.sample(fc.stringMatching(pattern), { seed: 51, numRuns: 10_000 }))];
	const pairs = texts.flatMap((cell) => {
		const bytes = Buffer.from(`1${cell}1`);
		if (!read({ bytes, view: viewOf(bytes), start: 1, end: bytes.length - 1 }, codes)) return [];
		const isRaw = raws.every((raw) => Object.is(codes[RAW], raw(cell)));
		return { cell, isRight: isRaw && Object.is(codes[CANONICAL], canonicalText(cell)) };
	});
	expect(pairs.filter(({ isRight }) => !isRight)).toEqual([]);
	expect(pairs.length).toBeGreaterThan(2000);
});

it("reads timestamps as the frozen codes do", async () => {
	const timestamps = fc.stringMatching(
		/^(?:0099|1900|1970|2000|2023|2024)-[01]\d-[0-3][0189][ T][0-2]\d:[0-6]\d(?::\d\d(?:[.,]\d{1,10})?)?(?:Z| PM|[+-]\d\d(?::\d\d)?)?$/,
	);
	const texts = await fc.sample(timestamps, { seed: 51, numRuns: 4000 });
	expect(texts.map(withTimestamps(rawCode, RAW))).toEqual(texts.map(rawCode));
	expect(texts.map(withTimestamps(canonicalText, CANONICAL))).toEqual(texts.map(canonicalText));
});

it("scans a text alike whether or not it skips regular rows", async () => {
	const regular = ["a,b\n", "a,b\r\n", '"a,""b""",c\n', 'a,"a cell of more than 16 bytes"\r\n', '"",""\n'];
	const others = [",", ",", "a", "!", " ", "\t", '"', '""', "\n", "\n", "\r", "\r\n", "a longer cell é,"];
	await fc.assert(
		fc.property(
			fc.array(joined([...regular, ...others], 30), { size: "max", maxLength: 4 }),
			fc.constantFrom("x,y\n1,2\n", "\ufeffx,y\r\n1,2\r\n", "x,y\n1,\n", "x,y\r1,2\r"),
			fc.constantFrom(",", "\t"),
			fc.constantFrom(true, undefined),
			(rest, start, separator, literalQuotes) => {
				const scanned = (onRecord?: () => void) => {
					const scan = new TextScan({ separator, headerRow: 0, cells: 2, literalQuotes }, onRecord);
					for (const chunk of [start, ...rest]) scan.add(Buffer.from(chunk.replaceAll(",", separator)));
					return scan.end();
				};
				// A scan that reports each record reads every row.
				expect(scanned()).toEqual(scanned(() => {}));
			},
		),
		{ seed: 51, numRuns: 5000 },
	);
});

it("skips quoted and plain rows, up to the first irregular one", () => {
	const regular = 'a cell of many bytes,1\n"b,""c""",2\r\n,"3"\n';
	for (const irregular of ['"d"e,3\n', '"d\ne",3\n', "d\n", "d,e,f\n", " ,\n", "d,e\r", "d,e", ""]) {
		const runFrom = regularRunsIn(Buffer.from(regular + irregular), { separator: ",", cells: 2 });
		expect(runFrom(0)).toEqual({ end: regular.length, rows: 3, pairs: 1 });
	}
});

it("scans a chunk of several mebibytes", () => {
	const scan = new TextScan({ separator: ",", headerRow: 0, cells: 2 });
	scan.add(Buffer.from(`x,y\n${'"a,b",1234\r\n'.repeat(300_000)}short\n`));
	expect(scan.end()).toMatchObject({ records: 300_001, faults: [{ kind: "cells", lines: [300_002] }] });
});

/** The expressions with which stored datasets were registered, without their test for composed letters. */
const STORED_SQL = {
	raw: `CASE WHEN strlen(t) > 12 AND left(t, 1) > ':' THEN chr(2) || left(md5(trim(nfc_normalize(t), ${sqlText(BLANKS)})), 11) ELSE t END`,
	canonical: `CASE WHEN strlen(t) > 12 AND left(t, 1) > ':' AND t = trim(t, ${sqlText(BLANKS)}) AND regexp_full_match(t, '[\\x{1}-\\x{2FF}あ]*') THEN chr(2) || left(md5(t), 11) ELSE t END`,
};

it("decodes a column as stored datasets were, within the schema and outside it", async () => {
	const texts = await fc.sample(cells, { seed: 52, numRuns: 3000 });
	const padded = [...BLANKS, "\x1f"].flatMap((blank) => [
		`a long plain text${blank}`,
		`${blank}a long plain text`,
	]);
	const listed = [...texts, ...padded, "x".repeat(5000), "y".repeat(5000), ...texts.slice(0, 1000)].map(
		sqlText,
	);
	const connection = await (await DuckDBInstance.create(":memory:")).connect();
	const result = await connection.stream(
		`SELECT t, ${shortenedSql("t")}, ${STORED_SQL.raw}, ${STORED_SQL.canonical} FROM unnest([${listed.join()}]) u(t)`,
	);
	// So many columns leave each a dictionary that overflows.
	const within = new TextColumn([rawCode, canonicalText], 10_000);
	const shortened = [ofShortened(rawCode, RAW), ofShortened(canonicalText, CANONICAL)];
	const outside = new TextColumn(shortened, 1, [RAW, CANONICAL], true);

	let rows = 0;
	for await (const chunk of result) {
		const decoded = (column: TextColumn, place: number) => {
			const into = [new Float64Array(chunk.rowCount), new Float64Array(chunk.rowCount)];
			column.copy(bindings.data_chunk_get_vector(chunk.chunk, place), chunk.rowCount, into);
			return into.map((codes) => [...codes]);
		};
		const at = (place: number) => chunk.getColumnValues(place) as string[];
		expect(decoded(within, 0)).toEqual([at(0).map(rawCode), at(0).map(canonicalText)]);
		expect(decoded(outside, 1)).toEqual([at(2).map(rawCode), at(3).map(canonicalText)]);
		// The engine's own strings lose a leading byte order mark.
		const exact = (place: number) =>
			textsOf(bindings.data_chunk_get_vector(chunk.chunk, place), chunk.rowCount);
		expect(exact(0).map(shortenText)).toEqual(exact(1));
		rows += chunk.rowCount;
	}
	expect(rows).toBe(listed.length);
	connection.closeSync();
});

it.each(["\n", "\r\n"])("finds the one short line of a long text with %j, wherever its pieces end", (end) => {
	const lines = Array.from({ length: 30_000 }, (_, i) =>
		i === 20_000 ? "short" : `${i},${"x".repeat(i % 40)}`,
	);
	const scan = new TextScan({ separator: ",", headerRow: 0, cells: 2 });
	scan.add(Buffer.from(lines.join(end)));
	expect(scan.end()).toMatchObject({
		records: 29_999,
		oneLineEnd: true,
		faults: [{ kind: "cells", count: 1, lines: [20_001] }],
	});
});
