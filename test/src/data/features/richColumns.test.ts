import { describe, expect, test } from "vitest";
import { bucketName } from "#src/data/features/bucketName.ts";
import { bucketOfBits, bucketOfNumber, bucketOfText } from "#src/data/features/buckets.ts";
import { codeOf } from "#src/data/features/cellCodes.ts";
import type { ColumnFormat } from "#src/data/features/columnFormat.ts";
import { columnsOf, featuresSchema } from "#src/data/features/featureColumns.ts";
import { FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import { fromSignedLog, signedLog } from "#src/data/features/logarithm.ts";
import { murmur3 } from "#src/data/features/murmur3.ts";
import { timestampText } from "#src/data/features/timestamps.ts";

const TIMESTAMP = { kind: "timestamp", bounds: ["1960-01-01", "2030-12-31"] };

function featuresOf(column: object) {
	return featuresSchema.parse({ scale: "unit", columns: { a: column } });
}

/** Encodes one cell over stale inputs. */
function encoded(column: object, cell: string) {
	const encoder = new FeatureEncoder(featuresOf(column));
	const inputs = new Float32Array(encoder.width).fill(7);
	expect(encoder.write(0, codeOf(encoder.columns[0]!)(cell), inputs)).toBe(true);
	const { firstBit } = encoder.layout[0]!;
	return {
		inputs: [...inputs],
		set: encoder.inputs.filter((_, at) => at < (firstBit ?? inputs.length) && inputs[at] === 1),
		bucket: firstBit === undefined ? undefined : bucketOfBits(inputs, firstBit),
	};
}

function read(cell: string, format?: ColumnFormat, column: object = TIMESTAMP): string | number {
	const code = codeOf(columnsOf(featuresOf(column))[0]!, format)(cell);
	return Number.isFinite(code) ? timestampText(code) : code;
}

describe("timestamps", () => {
	test.each([
		["2024-02-29T23:59:59.999999Z", "2024-02-29T23:00"],
		["2024-02-29 07:05", "2024-02-29T07:00"],
		["2024-02-29 7:05:01+05:30", "2024-02-29T07:00"],
		["2024-02-29 07:05:01 -0800", "2024-02-29T07:00"],
		["2024-02-29 07:05:01 UTC", "2024-02-29T07:00"],
		["2024-02-29T07:05+01:00[Europe/Paris]", "2024-02-29T07:00"],
		["2024-02-29 24:00", "2024-03-01T00:00"],
		["2024-02-29", "2024-02-29T00:00"],
		["20240229T170501", "2024-02-29T17:00"],
		["1969-12-31 23:59:60", "1969-12-31T23:00"],
		["29.02.2024 13.05", "2024-02-29T13:00"],
		["29FEB2024:13:05:00", "2024-02-29T13:00"],
		["Feb 29, 2024 12:05 AM", "2024-02-29T00:00"],
		["Feb 29, 2024 at 12:05\u202fPM", "2024-02-29T12:00"],
		["Feb 29 2024  1:05PM", "2024-02-29T13:00"],
		["2024/02/29 3 p.m. EST", "2024-02-29T15:00"],
		["２０２４-０２-２９ １３：０５", "2024-02-29T13:00"],
	])("reads %s", (cell, expected) => expect(read(cell)).toBe(expected));

	test("reads the date in the file's order", () => {
		expect(read("3/4/24, 1:05:00 PM", { dateFormat: "mdy" })).toBe("2024-03-04T13:00");
		expect(read("3/4/24 13:05", { dateFormat: "dmy" })).toBe("2024-04-03T13:00");
	});

	test.each([
		"24:01",
		"25:00",
		"10:60",
		"13:00 PM",
		"noon",
		"3:00 in the afternoon",
		"3:00 nachm",
		"130",
		"3:00 PMT x",
	])("does not guess the time %s", (time) =>
		expect(read(`2024-02-29 ${time}`)).toBe(Number.POSITIVE_INFINITY),
	);

	test("takes a missing-value code for its whole day", () => {
		const column = { ...TIMESTAMP, missingValues: ["1900-01-01"] };
		expect(read("1900-01-01 13:00", {}, column)).toBeNaN();
		expect(read("1900-01-02 00:00", {}, column)).toBe("1900-01-02T00:00");
	});

	test("gives a date's input, then the hour, weekday and month", () => {
		const { inputs, set } = encoded(TIMESTAMP, "1969-12-31 23:59");
		expect(inputs).toHaveLength(1 + 24 + 7 + 12);
		expect(inputs[0]).toBe(encoded({ ...TIMESTAMP, kind: "date" }, "1969-12-31").inputs[0]);
		expect(set).toEqual(["a: hour = 23", "a: weekday = Wednesday", "a: month = December"]);
	});

	test("keeps the cycles of a clamped day, and has none for a missing one", () => {
		const column = { ...TIMESTAMP, parts: ["month", "weekday"], missing: "1960-01-01" };
		expect(encoded(column, "2040-07-01").set).toEqual(["a", "a: weekday = Sunday", "a: month = July"]);
		expect(encoded(column, "").inputs).toEqual([0, 1, ...Array(19).fill(0)]);
	});
});

describe("codes", () => {
	test.each([
		["", 0],
		["a", 0x3c2569b2],
		["abc", 0xb3dd93fa],
		["test", 0xba6bd213],
		["Hello, world!", 0xc0363e43],
		["The quick brown fox jumps over the lazy dog", 0x2e4ff723],
	])("hashes %j as MurmurHash3 does", (text, hash) => expect(murmur3(Buffer.from(text))).toBe(hash));

	test("gives the spellings of a category one bucket", () => {
		expect(bucketOfText(" TEST ")).toBe(0x213);
		expect(bucketOfText("Zu\u0308rich")).toBe(bucketOfText("ZÜRICH"));
		expect(bucketOfText("250,0")).toBe(bucketOfText("250"));
		expect(bucketOfText("0250")).not.toBe(bucketOfText("250"));
		expect([bucketOfText("#4095"), bucketName(7)]).toEqual([4095, "#0007"]);
		expect(bucketOfText("#4096")).toBeLessThan(4096);
	});

	test("gives listed and unlisted values their buckets, and a missing one none", () => {
		const column = { kind: "category", values: ["test"], codes: true };
		expect(encoded(column, "Test")).toMatchObject({ set: ["a = test"], bucket: 0x213 });
		expect(encoded(column, "abc")).toMatchObject({ set: ["a: other"], bucket: 0x3fa });
		expect(encoded(column, "#0000").inputs).toEqual([0, 1, ...Array(12).fill(-1)]);
		expect(encoded(column, "NA").inputs).toEqual([0, 1, ...Array(12).fill(0)]);
	});

	test("gives only whole numbers a bucket, before they are clamped", () => {
		const column = { kind: "number", bounds: [0, 10], missing: 5, codes: true };
		const buckets = ["0", "4094", "-1", "9007199254740991", "2.5", ""].map(
			(cell) => encoded(column, cell).bucket,
		);
		expect(buckets).toEqual([0, 1, 4092, Number((2n ** 53n - 1n) % 4093n), undefined, undefined]);
		expect(new Set(Array.from({ length: 4093 }, (_, i) => bucketOfNumber(1024 * i))).size).toBe(4093);
	});

	test("matches a hashed category by its bucket", () => {
		const column = { kind: "category", values: ["#0001", bucketName(0x213)], hashed: true };
		expect(["TEST", "#0001", "abc"].map((cell) => encoded(column, cell).inputs)).toEqual([
			[0, 1, 0],
			[1, 0, 0],
			[0, 0, 1],
		]);
	});
});

test("a logarithmic number tells small values apart within very wide bounds", () => {
	const column = { kind: "number", bounds: [-1e12, 1e12], spacing: "logarithmic", missing: 1 };
	const inputs = ["-1e13", "-1", "0", "0.01", "0.02", "1", "1e12"].map(
		(cell) => encoded(column, cell).inputs[0]!,
	);
	expect([inputs[0], inputs[2], inputs[6]]).toEqual([0, 0.5, 1]);
	expect(inputs[4]! - inputs[3]!).toBeGreaterThan(0.009);
	expect(inputs[1]! + inputs[5]!).toBeCloseTo(1, 6);
	expect(encoded(column, "").inputs).toEqual([inputs[5], 1]);
	expect(fromSignedLog(signedLog(-37.5))).toBeCloseTo(-37.5, 9);
});

test.each([
	[{ kind: "category", values: [] }, "codes: true"],
	[{ kind: "category", values: ["ICU"], hashed: true }, "must name a bucket"],
	[{ kind: "category", values: ["#4096"], hashed: true }, "must name a bucket"],
	[{ ...TIMESTAMP, parts: ["hour", "hour"] }, "listed twice"],
	[{ ...TIMESTAMP, missing: "1959-12-31" }, "within the bounds"],
])("refuses the column %j", (column, message) => expect(() => featuresOf(column)).toThrow(message));
