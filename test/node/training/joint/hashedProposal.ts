/** The columns that version 0.4.0 proposes for the generated patients. Its categories are hashed. */
import { WIDE } from "#node/data/measuring/ranges.ts";
import { bucketName } from "#src/data/features/bucketName.ts";
import { bucketOfText } from "#src/data/features/buckets.ts";
import { CYCLES } from "#src/data/features/timestamps.ts";
import { MARKS_BESIDE_NA, VALUE_WORDS } from "#src/data/features/valueWords.ts";
import { registeredSchemaShape } from "#src/data/schema.ts";

export const bucketsOf = (...texts: string[]) => texts.map((text) => bucketName(bucketOfText(text))).sort();
const NUMBER = {
	kind: "number",
	bounds: WIDE.numbers,
	spacing: "logarithmic",
	missing: 0,
	unreadable: "missing",
};
const HASHED = {
	kind: "category",
	values: bucketsOf(...VALUE_WORDS),
	hashed: true,
	codes: true,
	missingValues: MARKS_BESIDE_NA,
};
export const COLUMNS = {
	age: NUMBER,
	weight: NUMBER,
	sex: HASHED,
	ward: HASHED,
	admitted: {
		kind: "timestamp",
		parts: CYCLES,
		bounds: WIDE.dates,
		missing: WIDE.typicalDate,
		unreadable: "missing",
	},
	ill: { kind: "category", values: ["sick", "well"] },
};
export const buildSchema = (columns: object) =>
	registeredSchemaShape.parse({
		name: "open",
		label: { kind: "none" },
		features: { scale: "symmetric", columns },
	});
